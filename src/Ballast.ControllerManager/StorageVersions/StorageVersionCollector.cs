using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using Ballast.Client.Informers;
using k8s.Models;

namespace Ballast.ControllerManager.StorageVersions;

/// <summary>Removes from StorageVersions the reports of API servers whose identity Lease is gone (KEP-2339).</summary>
public sealed class StorageVersionCollector : ObjectController<V1alpha1StorageVersion>
{
    private static readonly ListScope Identities = new("kube-system", $"{StorageVersionStatus.IdentityLabel}=kube-apiserver");

    private readonly Informer<V1Lease> _servers;

    public StorageVersionCollector(ControllerContext context)
        : base(context, "storage_version_garbage_collector_storageversions", workers: 1, isOptional: true)
    {
        _servers = context.Informers.For<V1Lease>(Identities);
        _servers.AddHandler(deleted: _ =>
        {
            foreach (var version in Items.List())
                Queue.Add(ObjectKey.Of(version));
        });
    }

    private protected override async Task SyncAsync(V1alpha1StorageVersion version, CancellationToken cancel)
    {
        var reports = version.Status?.StorageVersions ?? [];
        if (reports.All(r => _servers.Store.Get("kube-system", r.ApiServerID) is not null))
            return;
        // The cache may not show a server that has just started.
        var alive = (await Context.Client.Resources<V1Lease>().ListAsync(Identities, cancel)).Items;
        var kept = reports.Where(r => alive.Any(lease => lease.Metadata.Name == r.ApiServerID)).ToList();
        if (kept.Count == 0)
            await Client.DeleteAsync(
                null,
                version.Metadata.Name,
                new() { Preconditions = new() { ResourceVersion = version.Metadata.ResourceVersion } },
                cancel
            );
        else if (kept.Count < reports.Count)
            await Client.ReportAsync(version with { Status = StorageVersionStatus.With(version.Status, kept, Context.Now) }, cancel);
    }
}
