using System.Net;
using Ballast.Admin.Bird;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.ComponentBase.Revocations;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Admin.Phases;

/// <summary>
/// Removes a host from its cluster: removes its etcd member, stops its pods and processes, deletes its node, then its files. This order
/// makes an interrupted reset safe to rerun. Works on whatever is left of a host.
/// </summary>
public sealed class HostReset(HostPaths paths, ISteps steps, TimeProvider time)
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan UntilDrained = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(200);

    /// <summary>Longer than another reset takes: all hosts may be reset at once.</summary>
    private static readonly TimeSpan UntilOthersAreDone = TimeSpan.FromMinutes(2);

    /// <summary>An admin kubeconfig, for a host that has none; null for the host's own, if there is one.</summary>
    public string? Kubeconfig { get; init; }

    /// <summary>The caller deletes the Node once this has succeeded. So it does not succeed, even with force, while pods may run.</summary>
    public bool LeavesNodeToCaller { get; init; }

    /// <summary>Full path of the ballast executable.</summary>
    public string Program { get; init; } = Environment.ProcessPath!;

    /// <summary>
    /// Runs under the change lock. Proceeds without it if the API is down (nobody can hold it then) or on a worker, which may not take it.
    /// </summary>
    /// <param name="force">Continue even if the quorum cannot spare the member or is unreachable, or the pods cannot be stopped.</param>
    /// <returns>False if there was nothing to reset.</returns>
    /// <exception cref="ClusterException">The quorum would be lost, pods may still run, or another host is being changed.</exception>
    public async Task<bool> RunAsync(bool force, CancellationToken cancel)
    {
        HostOwnership.RefuseForeign(paths);
        if (IsClean && new HostProcesses(paths).List().Count == 0)
            return false;
        if (await IsCloneAsync(cancel))
            return await TakeOutAsync(force, isClone: true, cancel);
        return await ChangeLock.HoldWhereAnsweredAsync(
            Kubeconfig ?? paths.Kubeconfig("admin.conf"),
            "ballast reset",
            steps,
            time,
            () => TakeOutAsync(force, isClone: false, cancel),
            cancel,
            UntilOthersAreDone
        );
    }

    /// <summary>The host that the kubelet's files name or, if those are lost, the one whose etcd member a reset would remove.</summary>
    internal Host? DescribedHost()
    {
        if (HostIdentity.Address(paths) is { } address && HostIdentity.Name(paths) is { } name)
            return new(name, address, paths);
        if (
            LeavingMember() is { } member
            && Uri.TryCreate(EtcdFlag("--advertise-client-urls"), UriKind.Absolute, out var url)
            && IPAddress.TryParse(url.IdnHost, out var advertised)
        )
            return new(member, advertised, paths);
        return null;
    }

    /// <summary>A host below a root folder may have its address in another network namespace.</summary>
    private async Task<bool> IsCloneAsync(CancellationToken cancel)
    {
        if (paths.Root != "/" || DescribedHost() is not { } host || !await new CloneCheck(host).IsCloneAsync(cancel))
            return false;
        steps.Warn($"this machine seems to be a clone of {host.Name} at {host.Address}, so the cluster is left as it is");
        return true;
    }

    /// <param name="isClone">The member, the certificate and the Node are then the original's.</param>
    private async Task<bool> TakeOutAsync(bool force, bool isClone, CancellationToken cancel)
    {
        var processes = new HostProcesses(paths);
        using var api = HasAdminKubeconfig ? ClientFactory.Create(Kubeconfig ?? paths.Kubeconfig("admin.conf"), "ballast") : null;
        if (!isClone && LeavingMember() is { } member)
            await steps.RunAsync("Leave the etcd quorum", token => LeaveQuorumAsync(api, member, force, token), cancel);
        var mayPodsRun = !await RemovePodsAsync(force && !LeavesNodeToCaller, cancel);
        if (
            !isClone
            && api is null
            && !LeavesNodeToCaller
            && processes.List().Any(p => p.Component == LoadBalancers.HostBalancer.Component)
        )
            await steps.RunAsync("Revoke the node's certificate", RevokeAsync, cancel);
        await steps.RunAsync(
            "Stop the kubelet and everything it runs",
            async token =>
            {
                await MonitoringUnits.RemoveAsync(paths, time, token);
                if (SystemdUnit.IsUsedOn(paths))
                    SystemdUnit.RemoveAll();
                await processes.StopAsync(Grace, time, token);
                return "";
            },
            cancel
        );
        if (HostProxy.CleanUp(paths) is { } failure)
            steps.Warn($"{failure}; try again with: ballast kube-proxy --cleanup");
        if (
            paths.Root == "/"
            && !mayPodsRun
            && InstalledPrograms.Find("nft") is { } nft
            && new ProcessSpec(nft, LocalnetRule.Removal).Run().Failure is { } kept
        )
            steps.Warn($"the nftables table {LocalnetRule.Table} stays: {kept}");
        new HostBird(paths).CleanUp();
        if (!isClone && !mayPodsRun && !LeavesNodeToCaller)
            await steps.RunAsync("Remove the node", token => RemoveNodeAsync(api, token), cancel);
        if (mayPodsRun)
            AtomicFile.Write(paths.AbandonedPods, "", AtomicFile.Public);
        else if (File.Exists(paths.AbandonedPods))
            File.Delete(paths.AbandonedPods);
        await steps.RunAsync("Delete the files", _ => Task.FromResult(DeleteFiles()), cancel);
        return true;
    }

    private bool HasAdminKubeconfig => Kubeconfig is not null || File.Exists(paths.Kubeconfig("admin.conf"));

    /// <summary>The name of the etcd member to remove; null if the host has none, or no means to find the others.</summary>
    private string? LeavingMember() => HasAdminKubeconfig || paths.RunsOnlyEtcd ? EtcdFlag("--name") : null;

    private bool IsClean =>
        new[] { paths.Kubernetes, paths.EtcdData, paths.KubeletData }
            .Where(Directory.Exists)
            .SelectMany(Deletable)
            .All(e => e is DirectoryInfo inner && !inner.EnumerateFiles("*", SearchOption.AllDirectories).Any());

    /// <summary>Applications' data stays, so a node that joins again under its name has its volumes back.</summary>
    private string LocalVolumes => new KubeletMounts(paths).LocalVolumes;

    private IEnumerable<FileSystemInfo> Deletable(string folder) =>
        folder == paths.EtcdData
            ? EtcdDataFolders.ContentOf(folder)
            : new DirectoryInfo(folder).EnumerateFileSystemInfos().Where(e => e.FullName != Path.GetFullPath(LocalVolumes));

    /// <summary>Without its Node, a StatefulSet's pod would start elsewhere while the old one writes.</summary>
    /// <returns>False if pods may still run.</returns>
    private async Task<bool> RemovePodsAsync(bool force, CancellationToken cancel)
    {
        try
        {
            if (!paths.RunsOnlyEtcd)
                await steps.RunAsync("Stop and remove the pods", RemoveAsync, cancel);
            return true;
        }
        catch (ClusterException failed) when (force)
        {
            steps.Warn($"{failed.Message}; reboot this machine before you delete its Node");
            return false;
        }

        async Task<string> RemoveAsync(CancellationToken token) =>
            await new HostPods(paths, Program, steps.Warn, time).RemoveAsync(token) is not { } failure
                ? ""
                : throw new ClusterException($"containers may still run, so the Node is kept ({failure})")
                {
                    Hint = "start or repair the container runtime; if it is gone for good, reboot and run: ballast reset --force",
                };
    }

    private async Task<string> LeaveQuorumAsync(ApiClient? api, string member, bool force, CancellationToken cancel)
    {
        try
        {
            var own = new Uri(EtcdFlag("--advertise-client-urls")!);
            var others = await OthersAsync(api, member, own, cancel);
            if (others.Count == 0)
                return "it was the only member";
            using var etcd = ClusterEtcd.Connect([.. others, own], paths, time);
            var membership = new EtcdMembership(etcd, time);
            var members = await membership.AfterElectionAsync(cancel);
            if (members.FirstOrDefault(m => m.ClientUrl == own.OriginalString || m.Name == member) is not { } leaving)
                return "it had already left";
            // Pods of previously removed members may linger.
            if (members.Count == 1)
                return "it was the only member";
            if (
                !force
                && !leaving.Learner
                && EtcdMembership.SizeOf(members).RefusalToRemove(leaving.Called, leaving.Healthy) is { } refusal
            )
                throw new ClusterException(refusal)
                {
                    Hint =
                        $"repair the other members first; "
                        + $"if the rest of the cluster is gone for good: {ResetAdvice.For(paths, force: true)}",
                };
            await StopApiServerAsync(cancel);
            await membership.RemoveAsync(leaving.Id, cancel, force);
            return $"{member} has left";
        }
        catch (Exception unreachable) when (force && IsUnreachable(unreachable, cancel))
        {
            steps.Warn($"etcd could not be asked, and may still count this member: {unreachable.ApiMessage}", MessageCodes.StillRegistered);
            return "";
        }
        catch (Exception unreachable) when (IsUnreachable(unreachable, cancel))
        {
            throw new ClusterException($"etcd cannot remove the member {member}: {unreachable.ApiMessage}")
            {
                Hint = $"if the rest of the cluster is gone for good: {ResetAdvice.For(paths, force: true)}",
            };
        }
    }

    /// <summary>The other members: those of the control planes, and any more that etcd itself lists.</summary>
    private async Task<IReadOnlyList<Uri>> OthersAsync(ApiClient? api, string member, Uri own, CancellationToken cancel)
    {
        // A witness may be the last host, with no API left to ask.
        var known =
            api is null || paths.RunsOnlyEtcd
                ? [.. MachineEtcd.InitialMembers(new(paths))]
                : await ClusterEtcd.MembersOfAsync(api, member, cancel);
        using var etcd = ClusterEtcd.Connect([.. known, own], paths, time);
        var listed = (await etcd.Members.ListAsync(cancel)).SelectMany(m => m.ClientUrls).Select(u => new Uri(u));
        return [.. known.Union(listed).Where(u => u != own)];
    }

    /// <summary>Drains the API server before its etcd member is removed. If the kubelet is not running, there is nothing to stop.</summary>
    private async Task StopApiServerAsync(CancellationToken cancel)
    {
        File.Delete(paths.Manifest("kube-apiserver"));
        var processes = new HostProcesses(paths);
        await new Poll(PollEvery, UntilDrained, time).UntilAsync(() => !Runs("kube-apiserver") || !Runs("kubelet"), cancel);

        bool Runs(string component) => processes.List().Any(p => p.Component == component);
    }

    /// <summary>Its key is deleted here, but a backup or an image of the machine may have a copy.</summary>
    private async Task<string> RevokeAsync(CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(Grace);
        try
        {
            using var own = ClientFactory.Create(paths.Kubeconfig("kubelet.conf"), "ballast");
            await own.PostAsync(RevocationApi.Revocations[1..], deadline.Token);
            return "";
        }
        catch (HttpOperationException refused) when (refused.Code == 401)
        {
            return "it is no longer valid";
        }
        catch (Exception failed) when (IsUnreachable(failed, cancel) || failed is k8s.Exceptions.KubeConfigException)
        {
            steps.Warn(
                $"it stays valid ({failed.ApiMessage}); if no other machine is this node: ballast certs revoke --node {HostIdentity.Name(paths)}",
                MessageCodes.StillRegistered
            );
            return "not revoked";
        }
    }

    private async Task<string> RemoveNodeAsync(ApiClient? api, CancellationToken cancel)
    {
        if (paths.IsExternalEtcd || HostIdentity.Name(paths) is not { } node)
            return "it had none";
        if (api is null)
        {
            steps.Warn($"a worker may not remove its node; on a control plane: kubectl delete node {node}", MessageCodes.StillRegistered);
            return "";
        }
        try
        {
            await (
                paths.IsWitness ? Witnesses.ForgetAsync(api, node, cancel) : api.Resources<V1Node>().DeleteAsync(null, node, null, cancel)
            );
            return node;
        }
        catch (HttpOperationException gone) when (gone.IsNotFound)
        {
            return "it was already gone";
        }
        catch (Exception unreachable) when (IsUnreachable(unreachable, cancel))
        {
            steps.Warn(
                $"the node {node} could not be removed, which is expected for the last control plane: {unreachable.ApiMessage}",
                MessageCodes.StillRegistered
            );
            return "";
        }
    }

    /// <summary>Refused, cut off, or timed out; a load balancer with no server behind it may do any of these.</summary>
    private static bool IsUnreachable(Exception e, CancellationToken cancel) =>
        e.IsApiFailureOrDeadline(cancel) || (e is EtcdException && !cancel.IsCancellationRequested);

    private string DeleteFiles()
    {
        new KubeletMounts(paths).UnmountAllButDisks();
        new HostContainerd(paths).Delete();
        foreach (
            var folder in new[]
            {
                paths.Pki(""),
                paths.Manifests,
                Path.GetDirectoryName(paths.AdmissionConfiguration)!,
                Path.Combine(paths.Kubernetes, "tmp"),
                Path.GetDirectoryName(BackupSettings.KeyOn(paths))!,
                paths.ChangeLogSpool,
                paths.EtcdData,
                paths.KubeletData,
            }.Where(Directory.Exists)
        )
        {
            // The folder itself may be a mount point.
            foreach (var entry in Deletable(folder).Where(entry => entry.FullName != Path.GetFullPath(paths.KubeletFlags)))
            {
                if (entry is DirectoryInfo directory)
                    directory.Delete(recursive: true);
                else
                    entry.Delete();
            }
        }
        // Discard any unfinished restore. The settings go last, because they say where etcd's data is.
        foreach (var folder in Waiting().Append(paths.RestoreFolder).Append(paths.Settings).Where(Directory.Exists))
            Directory.Delete(folder, recursive: true);
        // Ballast's own lock files are no longer held.
        var own = Directory.Exists(paths.Kubernetes)
            ? ((string[])["*.conf", "*.conf.rotation.pem", ".*.lock"]).SelectMany(files =>
                Directory.EnumerateFiles(paths.Kubernetes, files)
            )
            : [];
        AtomicFile.DeleteUnfinished(paths.Kubeconfig("*"));
        EtcdPurgeGuard.Remove(paths);
        string[] state =
        [
            paths.DaemonEnvironment,
            paths.LoadBalancerState,
            paths.ProxyState,
            paths.ProbeState,
            paths.WireGuardState,
            // Last, because they show a second run that what is left is ours.
            paths.KubeletFlags,
            paths.Supervisor("kubelet"),
        ];
        foreach (var file in own.Concat(state).Where(File.Exists))
            File.Delete(file);
        return $"below {paths.Root}; logs are kept in {paths.Logs}"
            + (Directory.Exists(LocalVolumes) ? $", volumes in {LocalVolumes}" : "");
    }

    private IEnumerable<string> Waiting()
    {
        var prefix = RestoreJournal.StagedPrefix(paths);
        return Directory.Exists(Path.GetDirectoryName(prefix))
            ? Directory.EnumerateDirectories(Path.GetDirectoryName(prefix)!, Path.GetFileName(prefix) + "*")
            : [];
    }

    /// <summary>Read from the manifest, which is what runs.</summary>
    private string? EtcdFlag(string flag)
    {
        if (!File.Exists(paths.Manifest("etcd")))
            return null;
        var pod = ManifestDifference.Read(paths.Manifest("etcd"));
        return pod.Spec.Containers[0].Command.FirstOrDefault(c => c.StartsWith(flag + "=", StringComparison.Ordinal))?[(flag.Length + 1)..];
    }
}
