using System.Net;
using Ballast.Admin.Certificates;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Manifests;
using Ballast.Admin.Phases;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup.Rendering;
using Ballast.Admin.Upgrades;
using Ballast.Client;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Moves;

/// <summary>
/// Takes a host to another address with its data, and points it at the others that move. It needs no API, changes no setting and no
/// program, and can be killed and repeated.
/// </summary>
/// <param name="host">At the address that it is to have.</param>
public sealed class HostMove(Host host, ISteps steps, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly HostPaths _paths = host.Paths;
    private readonly string _address = $"{host.Address}";

    /// <summary>The addresses that it has yet to leave; none if it stays.</summary>
    public IReadOnlyList<string> Former =>
        [.. (MoveJournal.Find(_paths)?.Addresses ?? []).Append($"{HostIdentity.Address(_paths) ?? host.Address}").Except([_address])];

    private bool IsDue => Former is not [] && MoveJournal.Find(_paths)?.StartedAt != _address;

    private bool HasMember => File.Exists(_paths.Manifest("etcd"));

    private bool IsWorker => !HasMember && !HostIdentity.IsControlPlane(_paths);

    private IEnumerable<ServerCertificate> Certificates =>
        from name in (string[])
            [
                .. HostIdentity.IsControlPlane(_paths) ? ["apiserver"] : Array.Empty<string>(),
                .. HasMember ? ["etcd-server", "etcd-peer"] : Array.Empty<string>(),
            ]
        select new ServerCertificate(name, host, time);

    /// <summary>Why it cannot move; null if it can.</summary>
    public async Task<string?> ObstacleAsync(CancellationToken cancel)
    {
        foreach (var former in Former.Select(IPAddress.Parse).Where(_ => IsDue))
        {
            if (former.AddressFamily != host.Address.AddressFamily)
                return "a host cannot change its IP family";
            if (await new CloneCheck(new(host.Name, former, _paths)).MayRunAsync(cancel))
                return AddressChange.IsOfThisMachine(former)
                    ? $"it still runs at {former}; drain it, and run on it: systemctl stop {SystemdShutdown.Unit}"
                    : $"{former} still answers, perhaps as this host: switch that machine off, and if this is its clone, copy it again";
        }
        if (HasMember && CloneCheck.VerdictOn(_paths) is { } verdict)
            return $"{verdict} since, so its etcd lacks the later writes: copy the original again while that is off";
        if (RestoreJournals.Of(_paths).Obstacle is { } restore)
            return restore.Message;
        if (ControlPlaneEtcd.HasMemberOn(_paths) && MemberMove.ManifestOn(_paths)?.HasLog != true)
            return $"its etcd member lacks its manifest, or its data in {_paths.EtcdData}: put that back, or mount its disk";
        return
            Certificates.FirstOrDefault(certificate => !certificate.CanBeIssued && certificate.Missing([_address]) is not []) is { } foreign
            ? $"{foreign.Path} must name both addresses: have your CA issue such a certificate first"
            : null;
    }

    /// <summary>Copies etcd's data and changes the files. All hosts do this before any member starts.</summary>
    /// <exception cref="ClusterException">There is an obstacle, or no room for the copy.</exception>
    public async Task PrepareAsync(NewAddresses addresses, CancellationToken cancel)
    {
        using var held = HostLock.Take(_paths);
        if (IsDue)
            await LeaveAsync(addresses, cancel);
        else if (!IsWorker && addresses.Endpoint is null)
        {
            // This host serves. If its API server has to follow, the next plan rolls that out.
            AddressChange.Rewrite(_paths.Manifest(BackupSettings.Component), addresses.In);
            return;
        }
        // A worker reaches the others only through its load balancer, and may itself have got one of their old addresses.
        foreach (var file in IsWorker ? [] : FilesWithAddresses().Where(file => IsDue || file != _paths.Manifest("etcd")))
            AddressChange.Rewrite(file, addresses.In);
        if (_paths.IsWitness && addresses.Endpoint is { } endpoint)
            FollowEndpoint(endpoint);
        KnownServers.Replace(_paths, addresses.ApiServers);
    }

    /// <summary>Starts the host at its new address. The moved members of etcd do this at the same time.</summary>
    /// <exception cref="ClusterException">It does not come back in time.</exception>
    public async Task FinishAsync(NewAddresses addresses, CancellationToken cancel)
    {
        // Not during the wait: the host's self-repair needs the lock, if it has to replace the member.
        using (HostLock.Take(_paths))
        {
            if (IsDue)
                await StartAsync(addresses, cancel);
        }
        try
        {
            await AwaitAsync(cancel);
        }
        finally
        {
            // Also after a failure: the host has moved, and whatever else is wrong with it is for the next plan.
            if (!cancel.IsCancellationRequested)
                MoveJournal.Close(_paths);
        }
    }

    private async Task LeaveAsync(NewAddresses addresses, CancellationToken cancel)
    {
        if (await ObstacleAsync(cancel) is { } obstacle)
            throw new ClusterException(obstacle);
        var journal = new MoveJournal(MoveJournal.Find(_paths)?.Id ?? EtcdDataFolders.Moment(time), [.. Former, _address], null);
        journal.KeepOn(_paths);
        await StopAsync(addresses, cancel);
        if (HasMember)
        {
            var copy = EtcdDataFolders.Beside(_paths, $"before-move-{journal.Id}");
            await new MemberMove(host, addresses, time).CopyDataAsync(copy, cancel);
            steps.Warn($"a copy of etcd's data is kept in {copy}: delete it once all is well");
        }
        // The old address stays for now, because the other members still know this one by it.
        foreach (var certificate in Certificates)
            await certificate.EnsureAsync([_address, .. certificate.CanBeIssued ? Former : []], [], cancel);
        foreach (var file in FilesWithAddresses().Append(_paths.KubeletFlags))
            AddressChange.Rewrite(file, WithOwnAddress);
    }

    private async Task StartAsync(NewAddresses addresses, CancellationToken cancel)
    {
        var journal = MoveJournal.Find(_paths) ?? throw new ClusterException("its move was not prepared");
        await StopAsync(addresses, cancel);
        if (HasMember && !await new MemberMove(host, addresses, time).UpdatePeerUrlsAsync(cancel))
            steps.Warn("its etcd member does not run with its data, so the host's self-repair has to replace it");
        foreach (var certificate in Certificates)
            await certificate.EnsureAsync([], Former.Where(former => !addresses.IsEndpoint(former)), cancel);
        // Last, because until now a kubelet that a reboot starts cannot listen, and so starts nothing.
        AddressChange.Rewrite(SystemdUnit.FileOf("kubelet"), WithOwnAddress);
        AddressChange.Rewrite(_paths.KubeletConfig, WithOwnAddress);
        CloneCheck.Forget(_paths);
        SystemdUnit.StartAll();
        (journal with { StartedAt = _address }).KeepOn(_paths);
    }

    private async Task StopAsync(NewAddresses addresses, CancellationToken cancel)
    {
        await new RestoredControlPlane(host, time).StopAsync(cancel);
        await new MemberMove(host, addresses, time).StopAsync(cancel);
    }

    private async Task AwaitAsync(CancellationToken cancel)
    {
        if (HasMember)
            await new LocalMember(host, time).AwaitLeaderAsync(cancel, Timeout);
        if (HostIdentity.IsControlPlane(_paths))
            await new RestoredControlPlane(host, time).AwaitApiServerAsync(cancel);
        if (_paths.RunsOnlyEtcd)
            return;
        using var api = ClientFactory.Create(_paths.Kubeconfig("kubelet.conf"), "ballast");
        await new KubeletHealth(host, api, time) { OldAddresses = Former }.WaitAsync(Timeout, networkTimeout: TimeSpan.Zero, cancel);
    }

    /// <summary>A witness has no load balancer of its own, and the old endpoint may never answer again.</summary>
    private void FollowEndpoint(string endpoint)
    {
        var (path, wanted) = (_paths.Kubeconfig("admin.conf"), new Uri($"https://{endpoint}"));
        var kubeconfig = new KubeconfigDocument(ConfigurationFile.Read(path));
        if (!Uri.TryCreate(kubeconfig.CurrentCluster["server"].Text(), UriKind.Absolute, out var server) || server.Host == wanted.Host)
            return;
        kubeconfig.SetServer(kubeconfig.CurrentCluster, wanted.OriginalString);
        AtomicFile.Write(path, kubeconfig.Render(), AtomicFile.Secret);
    }

    private IEnumerable<string> FilesWithAddresses() =>
        HostRenderer
            .Components.Select(_paths.Manifest)
            .Concat(HostCertificate.All.Where(known => known.IsKubeconfig).Select(known => _paths.Kubeconfig(known.File)));

    private string WithOwnAddress(string text) =>
        Former.Aggregate(text, (changed, former) => AddressChange.Replace(changed, IPAddress.Parse(former), host.Address));
}
