using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Pki;
using Ballast.Apply;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Flags;
using Ballast.Laboratory.ClusterFiles;
using Ballast.Laboratory.Clusters;
using Ballast.Laboratory.Network;

namespace Ballast.Commands;

/// <summary><c>ballast up</c>.</summary>
internal static class UpCommand
{
    public static Command Create()
    {
        var command = new Command("up", "Create a highly available cluster on this machine, or repair the existing one.").WithExamples(
            "ballast up",
            "ballast up --name test --control-planes 1 --workers 1",
            "ballast up --topology external --workers 4",
            "ballast up --load-balancer haproxy",
            "ballast up --routed-zones --workers 3",
            "ballast up -f cluster.yaml"
        );
        var cluster = new ClusterSelection(command);
        var defaults = new ClusterOptions();
        var controlPlanes = Number("--control-planes", defaults.ControlPlanes, "How many hosts run the control plane.");
        var workers = Number("--workers", defaults.Workers, "How many hosts run ordinary pods.");
        var zones = Number("--zones", defaults.Zones, "How many failure zones the hosts are spread over.");
        var version = new Option<string>("--kubernetes-version")
        {
            Description = $"The version of Kubernetes of a new cluster: {KubernetesVersion.Choices}.",
            DefaultValueFactory = _ => $"{defaults.KubernetesVersion}",
            HelpName = "VERSION",
        };
        var topology = Choice(
            "--topology",
            "stacked",
            "Where etcd runs: on the control planes, or on hosts of its own.",
            ["stacked", "external"]
        );
        var keyAlgorithm = Choice("--key-algorithm", KeyAlgorithm.EcdsaP256.Name(), "The type of new keys.", KeyAlgorithms.Names);
        var loadBalancer = Choice(
            "--load-balancer",
            "builtin",
            "The load balancer in front of the API servers; external means your own.",
            ["builtin", "haproxy", "external"]
        );
        var endpoint = new Option<string?>("--control-plane-endpoint")
        {
            Description = "The address of your own load balancer, with --load-balancer external.",
            HelpName = "HOST:PORT",
        };
        var network = new Option<string?>("--network")
        {
            Description =
                "Whether each host is a network namespace of this machine, or a loopback address; namespaces if root can create them.",
        };
        network.AcceptOnlyFromAmong("namespaces", "loopback");
        var runtime = new RuntimeOption();
        var dualStack = new Option<bool>("--dual-stack") { Description = "Give nodes, pods and Services IPv6 addresses too." };
        var routedZones = new Option<bool>("--routed-zones") { Description = "Give each zone a subnet, with a router between them." };
        var allowEven = new Option<bool>("--allow-even-etcd")
        {
            Description = "Allow an even number of etcd members. It survives no more failures than one member less.",
        };
        var encrypt = new Option<bool>("--encrypt-secrets")
        {
            Description = "Encrypt Secrets in etcd, with a key that is kept beside the CAs.",
        };
        var monitoring = new Option<bool?>("--monitoring") { Description = "Run Prometheus for the cluster; --monitoring=false stops it." };
        var tracing = new Option<bool>("--tracing") { Description = "Send traces to an OpenTelemetry collector on this machine." };
        var wait = new Option<string>("--wait")
        {
            Description = "How long to wait until everything is Ready.",
            DefaultValueFactory = _ => "5m",
            HelpName = "DURATION",
        };
        var file = new Option<FileInfo?>("-f", "--file")
        {
            Description = "A cluster file to try on this machine, or one with these settings. Flags override it.",
            HelpName = "FILE",
        };
        var prune = new PruneOption(
            "With -f: remove what has left it: everything, or some of releases, data, endpoint and bgp, as for apply."
        );
        var dryRun = new Option<bool>("--dry-run") { Description = "With -f: show the plan, with each chart's diff, but change nothing." };
        var archives = new Option<string?>("--archives")
        {
            Description = "With -f: a folder with charts, as helm pull saves them, to use in place of their repositories.",
            HelpName = "DIR",
        };
        foreach (
            var option in new Option[]
            {
                controlPlanes,
                workers,
                version,
                topology,
                zones,
                routedZones,
                keyAlgorithm,
                loadBalancer,
                endpoint,
                network,
                runtime,
                dualStack,
                allowEven,
                encrypt,
                monitoring,
                tracing,
                wait,
                file,
                prune,
                dryRun,
                archives,
            }
        )
            command.Options.Add(option);
        command.OnRun(
            async (result, cancel) =>
            {
                if (!GoDuration.TryParse(result.GetValue(wait)!, out var timeout) || timeout <= TimeSpan.Zero)
                    throw new ClusterException($"--wait {result.GetValue(wait)} is not a duration: write 120s or 5m", 2);
                if (prune.Of(result) != PruneScope.None && result.GetValue(file) is null)
                    throw new ClusterException("--prune is only for the manifests of a file: add -f FILE", 2);
                if (result.GetValue(file) is null && (result.GetValue(dryRun) || result.GetValue(archives) is not null))
                    throw new ClusterException("--dry-run and --archives are only for a file: add -f FILE", 2);
                var described = result.GetValue(file) is { } settings ? UpFile.Read(settings.FullName, InitCommand.Components) : null;
                var given = described?.Given.ToHashSet() ?? [];
                var options = described?.Options ?? new();
                options = options with
                {
                    Name = Given(cluster.Name(result), options.Name, "--name"),
                    ControlPlanes = Given(result.GetValue(controlPlanes), options.ControlPlanes, controlPlanes.Name),
                    Workers = Given(result.GetValue(workers), options.Workers, workers.Name),
                    KubernetesVersion = Given(
                        ClusterConfiguration.ParseVersion(result.GetValue(version)!),
                        options.KubernetesVersion,
                        version.Name
                    ),
                    EncryptSecrets = Given(result.GetValue(encrypt), options.EncryptSecrets, encrypt.Name),
                    Zones = Given(result.GetValue(zones), options.Zones, zones.Name),
                    RoutedZones = Given(result.GetValue(routedZones), options.RoutedZones, routedZones.Name),
                    Topology = Given(Enum.Parse<Topology>(result.GetValue(topology)!, ignoreCase: true), options.Topology, topology.Name),
                    KeyAlgorithm = Given(
                        KeyAlgorithms.TryParse(result.GetValue(keyAlgorithm)!, out var algorithm) ? algorithm : default,
                        options.KeyAlgorithm,
                        keyAlgorithm.Name
                    ),
                    LoadBalancer = Given(
                        Enum.Parse<LoadBalancerKind>(result.GetValue(loadBalancer)!, ignoreCase: true),
                        options.LoadBalancer,
                        loadBalancer.Name
                    ),
                    ControlPlaneEndpoint = Given(
                        result.GetValue(endpoint) is { } name ? ClusterConfiguration.WithPort(name) : null,
                        options.ControlPlaneEndpoint,
                        endpoint.Name
                    ),
                    Network = Given(
                        result.GetValue(network) is { } kind ? Enum.Parse<HostNetworkKind>(kind, ignoreCase: true) : null,
                        options.Network,
                        network.Name
                    ),
                    Runtime = Given(runtime.Of(result), options.Runtime, runtime.Name),
                    DualStack = Given(result.GetValue(dualStack), options.DualStack, dualStack.Name),
                    Monitoring = result.GetValue(monitoring) ?? options.Monitoring,
                    Tracing = Given(result.GetValue(tracing), options.Tracing, tracing.Name),
                    AllowEvenEtcd = result.GetValue(allowEven) || options.AllowEvenEtcd,
                };
                var directory = cluster.Directory(result).Named(options.Name);
                var start = TimeProvider.System.GetTimestamp();
                var steps = new ConsoleSteps(TimeProvider.System);
                foreach (var warning in described?.Warnings ?? [])
                    steps.Warn(warning);
                var program = Environment.ProcessPath!;
                var time = TimeProvider.System;
                var apply = new LabApply(
                    directory,
                    described,
                    new("", new AddOnComponents()) { Prune = prune.Of(result), Archives = result.GetValue(archives) },
                    program,
                    steps,
                    new ApplyConsole(Console.Out, time) { ShowsDiffs = result.GetValue(dryRun) },
                    time
                )
                {
                    EncryptSecrets = options.EncryptSecrets,
                };
                var up = new ClusterUp(directory, program, steps, time) { Apply = apply.RunAsync };
                await apply.CheckAsync(options, cancel);
                if (result.GetValue(dryRun))
                {
                    if (directory.WasFormed)
                        await apply.DryRunAsync(up.Wanted(options, given), cancel);
                    else
                        Console.WriteLine($"The cluster \"{options.Name}\" would be created.");
                    return 0;
                }
                var spec = await up.RunAsync(options, given, timeout, cancel);
                await new ClusterPrometheus(directory, TimeProvider.System).ApplyAsync(options.Monitoring, steps, cancel);
                await apply.AwaitIngressAsync(cancel);
                Print(spec, directory, apply.Ingress, cluster.Flags(result, spec.Name), TimeProvider.System.GetElapsedTime(start));
                return 0;

                T Given<T>(T fromCommandLine, T otherwise, string option)
                {
                    if (result.GetResult(option) is not System.CommandLine.Parsing.OptionResult { Implicit: false })
                        return otherwise;
                    given.Add(option);
                    return fromCommandLine;
                }
            }
        );
        return command;
    }

    private static void Print(ClusterSpec spec, ClusterDirectory directory, IReadOnlyList<string>? ingress, string again, TimeSpan took)
    {
        var forward = $"; your load balancer has to forward it to {string.Join(", ", spec.ApiServers)}";
        Console.WriteLine(
            $"""

            The cluster "{spec.Name}" is ready after {took.TotalSeconds:0.0} s.
              endpoint     {spec.Endpoint}{(spec.LoadBalancer == LoadBalancerKind.External ? forward : "")}
              kubeconfig   {directory.AdminKubeconfig(spec)}{ApplyConsole.IngressLine(ingress)}
              pods         {(spec.RunsContainers ? "containers, run by containerd" : "hollow: nothing runs in them")}
            """
        );
        if (new ClusterPrometheus(directory, TimeProvider.System) is { IsEnabled: true } prometheus)
            Console.WriteLine($"  prometheus   {prometheus.Directions}");
        if (spec.TracingEndpoint is { } collector)
            Console.WriteLine($"  traces       go to your collector at {collector} (OTLP over gRPC)");
        Console.WriteLine(
            $"""

            Try next:
              export KUBECONFIG=$({ProgramName.Typed} kubeconfig{again})
              kubectl get nodes -o wide
            """
        );
        if (spec.RunsContainers && new ServiceAccess(spec) is { IsOpen: true } access)
            Console.WriteLine($"  {access.CommandPrefix} curl -k https://kubernetes/version      # any Service, by its name");
        if (spec.ControlPlanes > 1)
            Console.WriteLine(
                $"  {ProgramName.Typed} node kill {spec.ControlPlaneHosts.Last().Name}{again}      # the API keeps answering"
            );
        Console.WriteLine($"  {ProgramName.Typed} status{again}");
    }

    private static Option<int> Number(string name, int value, string help) =>
        new(name)
        {
            Description = help,
            DefaultValueFactory = _ => value,
            HelpName = "N",
        };

    private static Option<string> Choice(string name, string value, string help, IReadOnlyList<string> choices)
    {
        var option = new Option<string>(name) { Description = help, DefaultValueFactory = _ => value };
        option.AcceptOnlyFromAmong([.. choices]);
        return option;
    }
}
