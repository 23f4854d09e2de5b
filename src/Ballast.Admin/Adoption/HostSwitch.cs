using System.Globalization;
using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.Client;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;
using k8s.Models;

namespace Ballast.Admin.Adoption;

/// <summary>
/// Takes a host from kubeadm to Ballast, or back. Each step looks at what is there, so either way can start wherever one was killed.
/// Neither kubelet ever sees the other's manifests: upstream's would try to pull the names of Ballast's images.
/// </summary>
/// <param name="timeout">How long each wait may take.</param>
internal sealed class HostSwitch(HostPaths paths, AdoptionRecord record, TimeSpan timeout, ISteps steps, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(15);

    private readonly Host _host = record.HostOn(paths);

    public ClusterConfiguration Cluster { get; } = ClusterConfiguration.Parse(record.Cluster, AdoptionRecord.FolderOn(paths));

    public ControlPlanePeers Peers => new(_host, Cluster, time);

    public async Task ToBallastAsync(CancellationToken cancel)
    {
        if (record is { Stage: AdoptionStage.Planned, IsControlPlane: true })
            await steps.RunAsync("Store the cluster's configuration", ShareAsync, cancel);
        record.At(AdoptionStage.Switching, paths);
        if (record.IsControlPlane)
            await steps.RunAsync("Stop kubeadm's control plane", StopKubeadmsAsync, cancel);
        await steps.RunAsync("Replace the kubelet", _ => Task.FromResult(StartBallast()), cancel);
        await steps.RunAsync($"Wait for {_host.Name}", WaitForBallastAsync, cancel);
        record.At(AdoptionStage.Adopted, paths);
    }

    public async Task ToKubeadmAsync(CancellationToken cancel)
    {
        if (AdoptionRecord.Find(paths)?.Stage != AdoptionStage.Planned)
        {
            record.At(AdoptionStage.Undoing, paths);
            await steps.RunAsync("Stop Ballast's components", StopBallastAsync, cancel);
            var stopped = time.GetUtcNow().UtcDateTime;
            await steps.RunAsync("Start upstream's kubelet", _ => Task.FromResult(StartKubeadms()), cancel);
            await steps.RunAsync($"Wait for {_host.Name}", token => WaitForKubeadmsAsync(stopped, token), cancel);
        }
        if (record.IsControlPlane)
            await steps.RunAsync("Restore the cluster's configuration", UnshareAsync, cancel);
        AdoptionRecord.Forget(paths);
    }

    private async Task<string> ShareAsync(CancellationToken cancel)
    {
        using var api = Peers.Api();
        await ClusterObjects.EnsureKubeadmConfigurationAsync(api, Cluster, cancel);
        await KubeadmOriginal.ReplaceAsync(api, record.Cluster, cancel);
        return $"kube-system/{ClusterObjects.ConfigurationName}";
    }

    private async Task<string> UnshareAsync(CancellationToken cancel)
    {
        using var api = Peers.Api();
        if (await Peers.IsAnotherAdoptedAsync(api, cancel))
            return "not yet: another control plane still runs Ballast";
        await KubeadmOriginal.RestoreAsync(api, cancel);
        return $"kube-system/{ClusterObjects.ConfigurationName}";
    }

    /// <summary>Their own kubelet stops them, with their grace periods, and etcd last: a leader hands over.</summary>
    private async Task<string> StopKubeadmsAsync(CancellationToken cancel)
    {
        var running = record.Manifests.Where(file => File.Exists(AdoptionRecord.OriginalOf(paths, file.Path)) && !IsWritten(file));
        foreach (var together in running.GroupBy(file => file.Path == paths.Manifest("etcd")).OrderBy(group => group.Key).ToList())
        {
            foreach (var file in together)
                File.Delete(file.Path);
            foreach (var file in together)
                await ClosedAsync(ManifestDifference.Read(AdoptionRecord.OriginalOf(paths, file.Path)), cancel);
        }
        return "";
    }

    private async Task ClosedAsync(V1Pod pod, CancellationToken cancel)
    {
        var component = pod.Spec.Containers[0].Name;
        var port = ManifestDifference.FlagOf(pod, "secure-port") is { } given
            ? int.Parse(given, CultureInfo.InvariantCulture)
            : component switch
            {
                "etcd" => 2380,
                "kube-controller-manager" => 10257,
                "kube-scheduler" => 10259,
                _ => Cluster.ApiPort,
            };
        var poll = new Poll(PollEvery, timeout, time);
        while (
            await ListeningPort.AnswersAsync(_host.Address, port, cancel) || await ListeningPort.AnswersAsync(_host.Loopback, port, cancel)
        )
        {
            if (!await poll.NextAsync(cancel))
                throw new ClusterException($"{component} did not stop {poll.Within}") { Hint = "journalctl -u kubelet" };
        }
    }

    private string StartBallast()
    {
        Systemctl.MustRun("stop", KubeletUnit.Name);
        foreach (var file in record.Files)
            AtomicFile.Write(
                file.Path,
                file.Text,
                file.Path == paths.KubeletConfig || file.Path.StartsWith(paths.Kubernetes, StringComparison.Ordinal)
                    ? AtomicFile.Secret
                    : AtomicFile.Public
            );
        AtomicFile.Folder(Path.GetDirectoryName(paths.LoadBalancerState)!);
        var kubelet = new Daemon("kubelet", record.Kubelet);
        KubeletDaemon.KeepFlags(kubelet, paths);
        DaemonEnvironment.Keep(paths, record.Variables.GetValueOrDefault, InstalledPrograms.Folders);
        kubelet.EnsureRunning(paths);
        AtomicFile.SyncAll();
        foreach (var manifest in record.Manifests.Where(manifest => !IsWritten(manifest)))
            AtomicFile.Write(manifest.Path, manifest.Text, AtomicFile.Secret);
        return "its containers go on running";
    }

    private Task<string> WaitForBallastAsync(CancellationToken cancel) =>
        new DaemonWatch(paths, "kubelet", time).GuardAsync(
            async token =>
            {
                var scope = record.IsControlPlane
                    ? new RolloutScope(paths.Kubeconfig("admin.conf"), paths.Pki("ca.crt"), [], Etcd, $"{paths.Logs}/pods")
                    : RolloutScope.OfWorker(_host);
                await new HostRollout(_host, scope, time).RunAsync((_, current) => current, token);
                using var api = ClientFactory.Create(paths.Kubeconfig("kubelet.conf"), "ballast");
                return (await new KubeletHealth(_host, api, time).WaitAsync(timeout, timeout / 8, token)).Readiness;
            },
            cancel
        );

    private EtcdClient Etcd() => record.Members is [] ? Peers.Etcd() : ClusterEtcd.Connect(record.Members, paths, time);

    private async Task<string> StopBallastAsync(CancellationToken cancel)
    {
        var unit = KubeletUnit.FileOn(paths);
        if (File.Exists(unit) && !IsOriginal(unit))
            Systemctl.MustRun("stop", KubeletUnit.Name);
        await new HostProcesses(paths).StopAsync(Grace, time, cancel);
        foreach (var manifest in HostRenderer.Components.Select(paths.Manifest).Where(file => File.Exists(file) && !IsOriginal(file)))
        {
            if (manifest == paths.Manifest(BackupSettings.Component))
                steps.Warn($"this host takes no more backups; their key stays in {BackupSettings.KeyOn(paths)}");
            File.Delete(manifest);
        }
        AtomicFile.SyncAll();
        SystemdUnit.RemoveAll();
        EtcdPurgeGuard.Remove(paths);
        MemberRecord.Forget(paths);
        // The records of processes that have ended.
        if (Path.Combine(paths.KubeletData, "process") is var processes && Directory.Exists(processes))
            Directory.Delete(processes, recursive: true);
        return "";
    }

    private string StartKubeadms()
    {
        foreach (var file in record.FilesOn(paths))
            Restore(file);
        Systemctl.MustRun("daemon-reload");
        foreach (var manifest in record.Manifests)
            Restore(manifest.Path);
        Systemctl.MustRun("enable", "--quiet", KubeletUnit.Name);
        Systemctl.MustRun("restart", KubeletUnit.Name);
        return "its containers go on running";
    }

    private void Restore(string file)
    {
        AtomicFile.DeleteUnfinished(file);
        var original = AdoptionRecord.OriginalOf(paths, file);
        if (File.Exists(original))
        {
            var hasNewCredentials =
                HostKubeconfigs.Names.Select(paths.Kubeconfig).Contains(file)
                && File.Exists(file)
                && !IsOriginal(file)
                && !record.Files.Any(written => written.Path == file && IsWritten(written));
            var text = hasNewCredentials ? HostKubeconfigs.Back(file, original) : File.ReadAllText(original);
            AtomicFile.Write(file, text, File.GetUnixFileMode(original));
        }
        else if (File.Exists(file))
            File.Delete(file);
    }

    /// <summary>A Node stays Ready long after its kubelet has died, so there must be a new heartbeat.</summary>
    private async Task<string> WaitForKubeadmsAsync(DateTime since, CancellationToken cancel)
    {
        using var http = Readyz.TrustingClient(paths.Pki("ca.crt"));
        using var api = ClientFactory.Create(paths.Kubeconfig("kubelet.conf"), "ballast");
        var poll = new Poll(PollEvery, timeout, time);
        var problem = await poll.UntilHealthyAsync(ProblemAsync, cancel);
        if (problem is not null)
            throw new ClusterException($"kubeadm's files are back, but {problem} {poll.Within}")
            {
                Hint = "see journalctl -u kubelet; then run ballast adopt --undo again",
            };
        return "";

        async Task<string?> ProblemAsync()
        {
            if (record.IsControlPlane && !await Readyz.AnswersAsync(http, Peers.Readyz, cancel))
                return "its API server was not ready";
            try
            {
                var lease = await api.Resources<V1Lease>().FindAsync("kube-node-lease", _host.Name, cancel);
                var node = await api.Resources<V1Node>().FindAsync(null, _host.Name, cancel);
                return lease?.Spec?.RenewTime >= since && node is { IsReady: true } or { LacksPodNetwork: true }
                    ? null
                    : "the node was not Ready";
            }
            catch (Exception unavailable) when (unavailable.IsApiFailureOrDeadline(cancel))
            {
                return $"the API could not be asked ({unavailable.ApiMessage})";
            }
        }
    }

    private static bool IsWritten(AdoptedFile file) => File.Exists(file.Path) && File.ReadAllText(file.Path) == file.Text;

    private bool IsOriginal(string file) =>
        AdoptionRecord.OriginalOf(paths, file) is var original && File.Exists(original) && IsWritten(new(file, File.ReadAllText(original)));
}
