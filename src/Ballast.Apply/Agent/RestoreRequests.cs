using Ballast.Admin;
using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Rotations.Keys;
using Ballast.Admin.Upgrades;
using Ballast.Backups;
using Ballast.Backups.Restore;

namespace Ballast.Apply.Agent;

// -f sends these to the installed program, which may be another release: keep their names.

/// <param name="Revision">The highest that the host's data or its last restore has reached.</param>
/// <param name="IsEtcdHost">It was set up by <c>etcd init</c>.</param>
/// <param name="ApiServer">Null if it is no control plane.</param>
internal sealed record StoreFacts(long Revision, bool IsEtcdHost, ApiServerFacts? ApiServer);

/// <param name="KeyNames">Its EncryptionConfiguration without the secrets; null if it has none.</param>
/// <param name="IsHeld">An unfinished restore has stopped it, or was about to.</param>
internal sealed record ApiServerFacts(IReadOnlyList<string> Servers, string Prefix, string Ca, string? KeyNames, bool IsHeld);

internal sealed record DescribeStore : Request<StoreFacts>
{
    protected override async Task<StoreFacts> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var paths = agent.Paths;
        var journals = RestoreJournals.Of(agent.Paths);
        var revision = Math.Max(PresentStore.RevisionOn(HostIdentity.Read(paths)) ?? 0, journals.Last?.Revision ?? 0);
        if (!HostIdentity.IsControlPlane(paths))
            return new(revision, paths.IsExternalEtcd, null);
        var needs = ApiServerNeeds.Of(paths);
        var ca = await File.ReadAllTextAsync(needs.CaFile, cancel);
        var keys = needs.EncryptionConfig is { } file ? SnapshotKeys.WithoutSecrets(file) : null;
        return new(
            revision,
            IsEtcdHost: false,
            new(ControlPlaneEtcd.ServersOn(paths)[0], needs.Prefix, ca, keys, journals.Obstacle is not null)
        );
    }
}

/// <summary>Fails while another command changes a host. The lock cannot be kept, because the API is about to stop.</summary>
internal sealed record CheckChangeLock(string Command) : Request<bool>
{
    protected override Task<bool> RunAsync(HostAgent agent, CancellationToken cancel) =>
        ChangeLock.HoldWhereAnsweredAsync(
            agent.AdminKubeconfig,
            Command,
            agent.Steps,
            agent.Time,
            () => Task.FromResult(true),
            cancel,
            TimeSpan.FromMinutes(2)
        );
}

/// <summary>From here until <see cref="ReleaseControlPlane"/>, commands that change the host refuse, and name this one.</summary>
internal sealed record HoldControlPlane(string Command, string From) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        RestoreJournals.Of(agent.Paths).Announce(Command, From);
        await new RestoredControlPlane(HostIdentity.Read(agent.Paths), agent.Time).StopAsync(cancel);
        return true;
    }
}

/// <param name="Members">The client URLs of the members that have the restored data.</param>
/// <param name="Restored">Kept here too, so that revisions go on rising if all hosts of etcd lose their disks.</param>
internal sealed record StartControlPlane(IReadOnlyList<string> Members, RestoreJournal? Restored) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var host = HostIdentity.Read(agent.Paths);
        // A reboot may have started it on the old data.
        await new RestoredControlPlane(host, agent.Time).StopAsync(cancel);
        ControlPlaneEtcd.SetServersOn(agent.Paths, Members);
        if (Restored is not null && Restored.Revision > (RestoreJournals.Of(agent.Paths).Last?.Revision ?? 0))
            RestoreJournals.Of(agent.Paths).WriteLast(Restored);
        await new LocalHost(host, agent.Program, agent.Time).StartServicesAsync(cancel);
        return true;
    }
}

/// <param name="Revision">The first of the restored store.</param>
internal sealed record AwaitControlPlane(long Revision, bool MendsSecrets = false) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        try
        {
            await new RestoredControlPlane(HostIdentity.Read(agent.Paths), agent.Time).ReadyAsync(agent.Steps, cancel);
        }
        catch (ClusterException)
        {
            // The data is in place, and the operator must be able to repair this host.
            RestoreJournals.Of(agent.Paths).Withdraw();
            throw;
        }
        using var api = agent.Api();
        await new RestoredLeases(api, Revision, agent.Time).HandOverAsync(agent.Steps, cancel);
        await RestoredTrust.MendAsync(agent.Paths.Kubeconfig("admin.conf"), agent.Paths, agent.Steps, cancel);
        if (MendsSecrets)
            await new RestoredSecrets(agent.Paths, agent.Steps, agent.Time).MendAsync(agent.Paths.Kubeconfig("admin.conf"), cancel);
        return true;
    }
}

internal sealed record ReleaseControlPlane : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        await new LocalHost(HostIdentity.Read(agent.Paths), agent.Program, agent.Time).StartServicesAsync(cancel);
        RestoreJournals.Of(agent.Paths).Withdraw();
        return true;
    }
}
