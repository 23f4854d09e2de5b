using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.ControllerManager.StorageMigration;

/// <summary>
/// Writes every object of a resource again, unchanged, so that etcd has it in the current version and under the current key (KEP-4192).
/// </summary>
/// <remarks>The status holds the resourceVersion of the start. Whatever was written later is done, so a new leader resumes.</remarks>
public sealed class StorageVersionMigrator(ControllerContext context)
    : ObjectController<V1StorageVersionMigration>(context, "storage-version-migrator-controller", workers: 2, isOptional: true)
{
    /// <summary>A new custom resource takes a moment to appear in discovery.</summary>
    private static readonly TimeSpan DiscoveryTimeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan ReportEvery = TimeSpan.FromSeconds(10);

    private protected override async Task SyncAsync(V1StorageVersionMigration migration, CancellationToken cancel)
    {
        if (migration.Status?.Conditions?.Any(c => c is { Type: "Succeeded" or "Failed", Status: "True" }) == true)
            return;
        var target = new GroupResource(migration.Spec.Resource.Group ?? "", migration.Spec.Resource.Resource);
        var discovered = await Context.Discovery.DiscoverAsync(cancel);
        if (discovered.Resources.FirstOrDefault(r => r.Resource.GroupResource == target && r.Can("list", "patch")) is { } found)
            await MigrateAsync(migration, Context.Client.MetadataOf(found.Resource), cancel);
        else if (
            Context.Now - migration.Metadata.CreationTimestamp < DiscoveryTimeout
            || discovered.Failures.Keys.Any(v => GroupVersion.Parse(v).Group == target.Group)
        )
            Queue.AddAfter(ObjectKey.Of(migration), TimeSpan.FromSeconds(5));
        else
            await EndAsync(migration, "Failed", $"the resource {target} does not exist, or cannot be listed and patched", cancel);
    }

    private async Task MigrateAsync(
        V1StorageVersionMigration migration,
        ResourceClient<PartialObjectMetadata> objects,
        CancellationToken cancel
    )
    {
        var list = await objects.ListAsync(ListScope.All, cancel);
        if (string.IsNullOrEmpty(migration.Status?.ResourceVersion))
            migration = await Client.UpdateStatusAsync(
                migration with
                {
                    Status = new()
                    {
                        ResourceVersion = list.Metadata.ResourceVersion,
                        Conditions = [Condition("Running", "True", "InProgress")],
                    },
                },
                cancel
            );
        var start = ResourceVersions.Parse(migration.Status.ResourceVersion);
        var done = list.Items.Count(IsDone);
        var reported = Context.Time.GetTimestamp();
        foreach (var item in list.Items.Where(item => !IsDone(item)))
        {
            if (Items.Get(ObjectKey.Of(migration))?.Metadata.Uid != migration.Metadata.Uid)
                return; // deleting a migration stops it
            if (Context.Time.GetElapsedTime(reported) >= ReportEvery)
                (migration, reported) = (await ReportProgressAsync(migration, done, list.Items.Count, cancel), Context.Time.GetTimestamp());
            done++;
            if (await RewriteAsync(objects, item.Metadata, cancel) is { } refusal)
            {
                await EndAsync(migration, "Failed", $"{ObjectKey.Of(item)} could not be migrated: {refusal}", cancel);
                return;
            }
        }
        await EndAsync(migration, "Succeeded", "", cancel);

        bool IsDone(PartialObjectMetadata item) => ResourceVersions.Parse(item.Metadata.ResourceVersion) > start;
    }

    private Task<V1StorageVersionMigration> ReportProgressAsync(
        V1StorageVersionMigration migration,
        int done,
        int all,
        CancellationToken cancel
    )
    {
        var running = migration.Status.Conditions?.FirstOrDefault(c => c.Type == "Running") ?? Condition("Running", "True", "InProgress");
        V1Condition[] conditions = [running with { Message = $"{done} of {all} objects have been processed" }];
        return Client.UpdateStatusAsync(migration with { Status = migration.Status with { Conditions = conditions } }, cancel);
    }

    /// <returns>Why the server refuses the object; null if it is done. Transient failures are thrown.</returns>
    private static async Task<string?> RewriteAsync(
        ResourceClient<PartialObjectMetadata> objects,
        V1ObjectMeta item,
        CancellationToken cancel
    )
    {
        try
        {
            await objects.MergePatchAsync(
                item.NamespaceProperty,
                item.Name,
                new JsonObject { ["metadata"] = new JsonObject { ["resourceVersion"] = item.ResourceVersion } },
                cancel
            );
            return null;
        }
        catch (HttpOperationException e) when (e.IsConflict || (e.IsNotFound && e.Status?.Details?.Name == item.Name))
        {
            return null; // somebody else wrote or deleted it; a 404 without its name is from a server that lacks the resource
        }
        catch (HttpOperationException e) when (e.IsInvalid || e.IsForbidden || e.Code == 400)
        {
            return e.StatusMessage;
        }
    }

    private Task EndAsync(V1StorageVersionMigration migration, string end, string message, CancellationToken cancel)
    {
        V1Condition[] conditions = [Condition("Running", "False", end), Condition(end, "True", end) with { Message = message }];
        return Client.ReportAsync(migration with { Status = (migration.Status ?? new()) with { Conditions = conditions } }, cancel);
    }

    private V1Condition Condition(string type, string status, string reason) =>
        new()
        {
            Type = type,
            Status = status,
            Reason = "StorageVersionMigration" + reason,
            Message = "",
            LastTransitionTime = Context.Now,
        };
}
