using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.RegularExpressions;
using Ballast.Admin.Configuration;
using Ballast.Admin.Drift;
using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.Phases;
using Ballast.Admin.Pki;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.Admin.Upgrades;
using Ballast.Apply.Agent;
using Ballast.Apply.Plans;
using Ballast.Apply.Tests.Plans;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Linux;
using Ballast.Testing.Files;

namespace Ballast.Apply.Tests.Rendering;

/// <summary>
/// A control plane in a folder, which the phases of <c>init</c> have made. It is compared, planned, repaired and cleaned up by the
/// product. No process runs, so a rollout only writes its files.
/// </summary>
internal sealed class FolderHost : IDisposable
{
    public const string Program = "/opt/ballast/2/ballast";

    private readonly DirectoryInfo _folder = DataFolder.Create("ballast-host-");

    public HostPaths Paths => new(_folder.FullName);

    /// <summary>The data of <c>kubeadm-config</c>.</summary>
    public Dictionary<string, string> Stored { get; private set; } = [];

    public string? StoredKubelet { get; set; }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private ClusterConfiguration Cluster => ClusterObjects.ConfigurationIn(new() { Data = Stored });

    public static async Task<FolderHost> MadeFromAsync(ClusterFile file)
    {
        var host = new FolderHost();
        await host.InitAsync(file);
        return host;
    }

    public void Dispose() => _folder.Delete(recursive: true);

    public HostComparison Compare(ClusterFile file, bool clusterAnswers = true)
    {
        var sent = JsonSerializer.Serialize(
            HostDocuments.Of(file, file.Hosts[0], "cp1", clusterAnswers ? new() { Stored = Stored, StoredKubelet = StoredKubelet } : null)
        );
        var state = HostState.Read(Paths) with { KubeletProgram = Program, HasSystemd = true };
        return JsonSerializer.Deserialize<HostDocuments>(sent)!.On(Paths, state, Program, TimeProvider.System);
    }

    public Plan Plan(ClusterFile file)
    {
        var describe = new DescribeCluster(ClusterDocuments.Of(file.Cluster), HasEtcdHosts: false) { SkipPhases = file.SkipPhases };
        var stale = HostSetup
            .FilesOf(file, file.Hosts[0])
            .Where(copy => !new CopiedFiles(Paths).IsCurrent(copy.Path, FileChecks.HashOf(copy.Text), copy.Mode));
        return Scene
            .Running("cp1")
            .WithCluster(facts => describe.Compared(Cluster, facts))
            .Facts("cp1", facts => facts with { Changes = Compare(file).Changes(), StaleFiles = [.. stale.Select(copy => copy.Path)] })
            .Plan;
    }

    /// <returns>What the plans have said of things that they leave as they are.</returns>
    public async Task<string> ApplyAsync(ClusterFile file)
    {
        var plan = Plan(file);
        var said = string.Join('\n', [.. plan.Problems, .. plan.Warnings, .. plan.Skipped]);
        var shown = plan;
        for (var round = 0; round < 2 && plan.Steps.Count > 0; round++, plan = Plan(file))
        {
            Assert.True(round == 0 || FurtherPlans.MayFollow(plan, shown, shown), string.Join('\n', plan.Steps.Select(step => step.Key)));
            foreach (var step in plan.Steps)
                await RunAsync(step.Action, file);
        }
        Assert.Empty(plan.Steps);
        return said;
    }

    /// <summary>A line for each file and each stored key, without what is random.</summary>
    public string[] Contents() =>
        [
            .. Directory
                .GetFiles(Paths.Root, "*", SearchOption.AllDirectories)
                .Where(path => !path[Paths.Root.Length..].Contains("/.", StringComparison.Ordinal))
                .Select(path => $"{path} {File.GetUnixFileMode(path)} {ContentOf(path)}".Replace(Paths.Root, "", StringComparison.Ordinal))
                .Select(line => Regex.Replace(line, @"(?<=-data: )\S+|(?<=/(containerd|ballast))-[0-9a-f]{10}", ""))
                .Concat(Stored.Select(entry => $"{entry}"))
                .Order(StringComparer.Ordinal),
        ];

    private static string ContentOf(string path)
    {
        if (!path.Contains("/pki/", StringComparison.Ordinal))
            return File.ReadAllText(path);
        if (Path.GetExtension(path) != ".crt")
            return "";
        using var certificate = X509Certificate2.CreateFromPemFile(path, Path.ChangeExtension(path, "key"));
        var names = certificate
            .Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(all => all.EnumerateDnsNames().Concat(all.EnumerateIPAddresses().Select(address => $"{address}")));
        return $"{certificate.Subject} {certificate.GetKeyAlgorithm()} {string.Join(' ', names.Order(StringComparer.Ordinal))}";
    }

    private async Task InitAsync(ClusterFile file)
    {
        var (entry, settings) = (file.Hosts[0], file.SettingsOf(file.Hosts[0]) with { Runtime = PodRuntime.Containerd });
        var cluster = AddonPhase.Without(file.SkipPhases, file.Cluster) with
        {
            KubernetesVersion = file.Cluster.KubernetesVersion ?? KubernetesVersion.Latest,
        };
        Directory.CreateDirectory(Path.Combine(Paths.Root, "etc/dpkg/dpkg.cfg.d"));
        new CopiedFiles(Paths).Write(HostSetup.FilesOf(file, entry));
        settings = await new MachineRuntime(Paths, new NoSteps()).DecideAsync(settings, startsKubelet: false, Cancel);
        using var context = new PhaseContext(
            cluster,
            new("cp1", entry.Address, Paths),
            settings,
            Program,
            new NoSteps(),
            TimeProvider.System
        );
        if (file.EncryptSecrets)
            EncryptionKeys.Ensure(Paths);
        string[] phases = ["certs", "kubeconfig", "kubeconfig/kubelet", "etcd", "control-plane", "load-balancer"];
        await HostPhases.RunAsync(
            [.. phases.Select(name => HostPhases.Find(HostPhases.Init, name)), new KubeProxyPhase()],
            context,
            Cancel
        );
        context.Files.KubeletConfiguration(SharedKubeletConfiguration.Default(cluster));
        KubeletDaemon.KeepFlags(KubeletStartPhase.Daemon(context), Paths);
        AtomicFile.Write(Path.Combine(Paths.EtcdData, "member/wal/0.wal"), "", AtomicFile.Secret);
        (Stored, StoredKubelet) = (ClusterObjects.Stored(cluster), SharedKubeletConfiguration.Default(cluster));
        Write(Compare(file).Current, rendered => rendered.Kind == RenderedKind.Generated && rendered.Component != HostProxy.Component);
    }

    public async Task RunAsync(StepAction action, ClusterFile file)
    {
        var host = Compare(file);
        switch (action)
        {
            case StepAction.Install:
                new CopiedFiles(Paths).Write(HostSetup.FilesOf(file, file.Hosts[0]));
                break;
            case StepAction.Repair:
                await host.Repair.RunAsync(Cancel);
                break;
            case StepAction.UpgradeControlPlane:
                var wanted = ConfigurationChange.OfClusterFile(host.Cluster).On(Cluster);
                new HostFiles(wanted, host.Wanted.Host, TimeProvider.System).PrepareForManifests();
                Write(host.Wanted with { Cluster = wanted }, rendered => rendered.Kind == RenderedKind.Manifest);
                Stored = ClusterObjects.Stored(wanted);
                break;
            case StepAction.ConfigureKubelet:
                Write(host.Wanted, rendered => rendered.Component == "kubelet");
                StoredKubelet = SharedKubeletConfiguration.Default(host.Wanted.Cluster);
                break;
            default:
                Assert.Equal(StepAction.CleanUp, action);
                host.Cleanup.Run();
                break;
        }
    }

    private static void Write(HostSpec spec, Func<RenderedFile, bool> which)
    {
        foreach (var file in new HostRenderer(spec).Render().Files.Where(which))
            file.Write();
    }
}
