using System.CommandLine;
using System.Net;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Phases;
using Ballast.Admin.Tokens;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Processes;

namespace Ballast.Commands;

/// <summary><c>ballast init</c> and <c>ballast init phase NAME</c>.</summary>
internal static class InitCommand
{
    public static ComponentDocuments Components => new(Kubelet.KubeletCommand.Check, Proxy.KubeProxyCommand.Check);

    public static Command Create()
    {
        var command = Define(new Command("init", "Make this machine the first control plane of a cluster."), phase: null)
            .WithExamples(
                "ballast init --control-plane-vip 192.0.2.10 --upload-certs",
                "ballast init --control-plane-endpoint api.example.com --upload-certs",
                "ballast init --config kubeadm.yaml",
                "ballast init --dry-run"
            );
        var phases = new Command("phase", "Run one phase of init alone.").WithExamples(
            "ballast init phase certs --control-plane-endpoint api.example.com"
        );
        foreach (var phase in HostPhases.Init)
        {
            var whole = Define(new Command(phase.Name, phase.Title + "."), phase.Name)
                .WithExamples($"ballast init phase {phase.Name}", $"ballast init phase {phase.Name} --dry-run");
            if (phase.Subphases.Count > 0)
                whole.Subcommands.Add(
                    Define(new Command("all", phase.Title + ", all of it."), phase.Name)
                        .WithExamples($"ballast init phase {phase.Name} all")
                );
            foreach (var part in phase.Subphases)
                whole.Subcommands.Add(
                    Define(new Command(part.Name, part.Title + "."), $"{phase.Name}/{part.Name}")
                        .WithExamples($"ballast init phase {phase.Name} {part.Name}")
                );
            phases.Subcommands.Add(whole);
        }
        command.Subcommands.Add(phases);
        return command;
    }

    private static Command Define(Command command, string? phase)
    {
        var host = new HostSelection(command);
        var config = new Option<FileInfo?>("--config")
        {
            Description = "A kubeadm file with InitConfiguration, ClusterConfiguration, KubeletConfiguration, KubeProxyConfiguration.",
            HelpName = "FILE",
        };
        var endpoint = new Option<string?>("--control-plane-endpoint")
        {
            Description = "The stable API endpoint, served by a load balancer: NAME or NAME:6443.",
            HelpName = "ENDPOINT",
        };
        var vip = new Option<string?>("--control-plane-vip")
        {
            Description = "A free address of this subnet for the control planes to hold. It is the endpoint, unless that is a name for it.",
            HelpName = "ADDRESS",
        };
        var version = new Option<string?>("--kubernetes-version")
        {
            Description = $"The version of Kubernetes: {KubernetesVersion.Choices}. Default: {KubernetesVersion.Latest}.",
            HelpName = "VERSION",
        };
        var upload = new Option<bool>("--upload-certs")
        {
            Description = "Upload the shared certificates, encrypted, for control planes that join within two hours.",
        };
        var key = new Option<string?>("--certificate-key")
        {
            Description = "The key to encrypt them with. Default: a random one.",
            HelpName = "KEY",
        };
        var skip = new Option<string[]>("--skip-phases")
        {
            Description = "Phases to skip, or parts of them, like addon/kube-proxy.",
            HelpName = "PHASES",
            DefaultValueFactory = _ => [],
        };
        var encrypt = new Option<bool>("--encrypt-secrets")
        {
            Description = "Encrypt Secrets in etcd, with a key that is kept beside the CAs.",
        };
        var dryRun = DryRunOption();
        var wait = WaitOption();
        foreach (var option in new Option[] { config, endpoint, vip, version, upload, key, dryRun, wait })
            command.Options.Add(option);
        if (phase is null)
        {
            command.Options.Add(skip);
            command.Options.Add(encrypt);
        }
        command.OnRun(
            async (result, cancel) =>
            {
                var file = Read(result.GetValue(config), phase);
                var settings = host.Settings(result, file.Host);
                var self = host.Host(result, settings);
                var cluster = file.Cluster with
                {
                    KubernetesVersion = result.GetValue(version) is { } asked
                        ? ClusterConfiguration.ParseVersion(asked)
                        : file.Cluster.KubernetesVersion,
                    ControlPlaneEndpoint = result.GetValue(endpoint) is { } name
                        ? ClusterConfiguration.WithPort(name, file.Cluster.ApiPort)
                        : file.Cluster.ControlPlaneEndpoint,
                };
                if (result.GetValue(vip) is { } address)
                    cluster = cluster.WithVirtualAddress(vip.Name, address);
                if (cluster.ControlPlaneEndpoint.Length == 0)
                    cluster = cluster with
                    {
                        ControlPlaneEndpoint = $"{new IPEndPoint(cluster.VirtualAddress ?? self.Address, cluster.ApiPort)}",
                    };
                var certificateKey =
                    !result.GetValue(upload) ? null
                    : (result.GetValue(key) ?? file.CertificateKey) is { Length: > 0 } text ? CertificateKey.Parse(text)
                    : CertificateKey.Generate();
                var init = file with
                {
                    Cluster = cluster,
                    Host = settings,
                    EncryptSecrets = phase is null && result.GetValue(encrypt),
                    Tokens = file.Tokens.Count > 0 ? file.Tokens : [BootstrapToken.Generate()],
                    SkipPhases =
                    [
                        .. file.SkipPhases,
                        .. phase is null ? result.GetValue(skip)!.SelectMany(p => p.Split(',', StringSplitOptions.RemoveEmptyEntries)) : [],
                    ],
                };
                var isDryRun = result.GetValue(dryRun) || file.DryRun;
                await new HostInit(
                    self,
                    QuickBuild.ProgramFor(self.Paths),
                    new ConsoleSteps(TimeProvider.System),
                    TimeProvider.System
                ).RunAsync(init, certificateKey, phase, isDryRun, Timeout(result, wait), cancel);
                if (isDryRun)
                    return 0;
                if (phase is null)
                    Print(init, self, certificateKey);
                else if (phase == "upload-certs" && certificateKey is not null)
                    Console.WriteLine($"The certificate key, shown only this once:\n{certificateKey.Text}");
                else if (phase == "bootstrap-token")
                    Console.WriteLine(JoinText(init, self, ""));
                return 0;
            }
        );
        return command;
    }

    private static InitConfiguration Read(FileInfo? file, string? phase)
    {
        if (file is null)
            return new();
        return phase?.Split('/')[0] == "upload-config"
            ? InitConfiguration.ReadShared(file.FullName, Components)
            : InitConfiguration.Read(file.FullName, Components);
    }

    public static Option<bool> DryRunOption() => new("--dry-run") { Description = "List what would be written, without writing it." };

    public static Option<string> WaitOption() =>
        new("--wait")
        {
            Description = "How long to wait for each step that can take time.",
            DefaultValueFactory = _ => "4m",
            HelpName = "DURATION",
        };

    public static TimeSpan Timeout(ParseResult result, Option<string> wait) =>
        GoDuration.TryParse(result.GetValue(wait)!, out var timeout) && timeout > TimeSpan.Zero
            ? timeout
            : throw new ClusterException($"--wait {result.GetValue(wait)} is not a duration: write 240s or 4m", 2);

    /// <summary>What to try on a new control plane.</summary>
    public static IEnumerable<string> NextCommands(Host host) =>
        [
            $"ballast status{host.Paths.Flags}",
            .. InstalledPrograms.Find("kubectl") is null
                ? []
                : (string[])[$"export KUBECONFIG={host.Paths.Kubeconfig("admin.conf")}", "kubectl get nodes"],
        ];

    private static void Print(InitConfiguration init, Host host, CertificateKey? key)
    {
        Console.WriteLine(
            $"""

            The control plane of "{init.Cluster.ClusterName}" runs on {host.Name}.
              endpoint     {init.Cluster.Server}
              kubeconfig   {host.Paths.Kubeconfig("admin.conf")}

            Try next:
              {string.Join("\n  ", NextCommands(host))}
            """
        );
        if (!init.SkipPhases.Contains("bootstrap-token"))
            Console.WriteLine($"\nTo join a worker, run this on it (the token is not shown again):\n  {JoinText(init, host, "")}");
        if (key is not null)
            Console.WriteLine(
                "\nTo join a control plane, run this on it within two hours:\n  "
                    + JoinText(init, host, $" --control-plane --certificate-key {key.Text}")
            );
        else
            Console.WriteLine("\nTo join more control planes: ballast init phase upload-certs --upload-certs prints the key you need.");
    }

    private static string JoinText(InitConfiguration init, Host host, string more) =>
        $"ballast join {init.Cluster.ControlPlaneEndpoint} --token {init.Tokens[0].Text} --discovery-token-ca-cert-hash "
        + $"{PublicKeyPin.OfFile(host.Paths.Pki("ca.crt"))}{more}";
}
