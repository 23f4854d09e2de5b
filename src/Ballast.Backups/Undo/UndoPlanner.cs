using Ballast.Admin;
using Ballast.Admin.ApplySets;
using Ballast.ApiMachinery.Objects;
using Ballast.Backups.History;
using Ballast.Client;
using k8s.Autorest;

namespace Ballast.Backups.Undo;

/// <summary>Compares the past with the present. It keeps no record, so the plan after an interruption is just what is left.</summary>
internal sealed class UndoPlanner(ClusterState past, ClusterState live, UndoOptions options, CancellationToken cancel)
{
    /// <summary>Deleting one of these deletes data.</summary>
    private static readonly string[] Irreplaceable = [RestoredForm.Claim, RestoredForm.Volume, "Namespace", ApiResource.Definition];

    /// <exception cref="ClusterException">A name matches nothing.</exception>
    public async Task<List<UndoStep>> PlanAsync(ObjectSelection selection)
    {
        var (then, now) = await SelectAsync(selection);
        await AddDependentsAsync(then);
        await AddParentsAsync(then);
        var releases = then.Values.Select(ReleaseOf).OfType<string>().ToHashSet();

        List<UndoStep?> steps = [];
        foreach (var item in then.Values)
            steps.Add(await IsDerivedAsync(item, past) ? null : await RestoreAsync(item, then));
        foreach (var item in now.Where(item => !then.ContainsKey(item.Id)))
            steps.Add(await LeftOverAsync(item, isLaterRelease: releases.Contains(ReleaseOf(item) ?? "")));
        return [.. steps.OfType<UndoStep>().OrderBy(step => step.Action >= UndoAction.Delete ? (int)step.Action : 0).ThenBy(StageOf)];
    }

    /// <summary>As for manifests. But no pod may start before its policy and claim, and a new quota refuses all at first.</summary>
    private static int StageOf(UndoStep step) =>
        step.Item.Kind switch
        {
            "ServiceAccount" or "NetworkPolicy.networking.k8s.io" or RestoredForm.Volume => ManifestSet.StageOf(ApiResource.Definition),
            RestoredForm.Claim => ManifestSet.StageOf("Service"),
            "ResourceQuota" => int.MaxValue,
            var kind => ManifestSet.StageOf(kind),
        };

    /// <summary>Null unless it is Helm's record of a revision.</summary>
    private static string? ReleaseOf(ApiObject item) =>
        item.Kind is "Secret" or "ConfigMap" && item.Id.Name.StartsWith("sh.helm.release.v1.", StringComparison.Ordinal)
            ? $"{item.Id.Namespace}/{item.Document.Labels?["name"]}"
            : null;

    private static async Task<bool> IsDerivedAsync(ApiObject item, ClusterState state) =>
        RestoredForm.IsDerived(item)
        || (
            item.Kind == "Endpoints"
            && (await state.FindAsync(item.Id with { Kind = "Service" }))?.Document["spec"]?["selector"] is not null
        );

    private async Task<(Dictionary<ObjectId, ApiObject> Then, List<ApiObject> Now)> SelectAsync(ObjectSelection selection)
    {
        List<ApiObject> then = [],
            now = [];
        foreach (var name in selection.Names.DefaultIfEmpty())
        {
            var (old, present) = (await past.SelectAsync(name, selection), await live.SelectAsync(name, selection));
            if (old.Count + present.Count == 0)
                throw new ClusterException($"{name?.ToString() ?? "the selection"} matches no object, neither then nor now")
                {
                    Hint = "check -n NAMESPACE, and find a time before the deletion with: ballast history",
                };
            if (name?.Name is not null && old is [var named, ..])
                await RequireRestorableAsync(named);
            then.AddRange(old);
            now.AddRange(present);
        }
        // What has got the selected labels only since is reverted, and not taken for new.
        foreach (var item in now)
            then.AddRange(await past.FindAsync(item.Id) is { } old ? [old] : []);
        return (then.DistinctBy(item => item.Id).ToDictionary(item => item.Id), [.. now.DistinctBy(item => item.Id)]);
    }

    private async Task RequireRestorableAsync(ApiObject named)
    {
        if (await past.FindLastingAsync(named.Id) is null)
            throw new ClusterException($"{named} was already being deleted then")
            {
                Hint = "an earlier time: ballast history shows when it began",
            };
        if (await IsDerivedAsync(named, past))
            throw new ClusterException($"a controller makes {named}: name its {named.Controller ?? "owner"} instead", 2);
    }

    /// <summary>What the garbage collector has taken with its owner, such as the Secret that an operator has generated.</summary>
    private async Task AddDependentsAsync(Dictionary<ObjectId, ApiObject> selected)
    {
        var gone = new Queue<ApiObject>();
        foreach (var item in selected.Values.Where(item => item.Kind is not ("Namespace" or ApiResource.Definition)))
        {
            if ((await live.FindLastingAsync(item.Id))?.Document.Uid != item.Document.Uid)
                gone.Enqueue(item);
        }
        List<ApiObject> near = [];
        foreach (var ns in gone.Select(item => item.Id.Namespace).Distinct())
            near.AddRange(await past.AllAsync(ns));
        var byOwner = near.SelectMany(item => item.Owners, (item, owner) => (item, owner)).ToLookup(p => $"{p.owner["uid"]}", p => p.item);
        while (gone.TryDequeue(out var owner))
        {
            foreach (var dependent in byOwner[owner.Document.Uid].Where(dependent => selected.TryAdd(dependent.Id, dependent)))
                gone.Enqueue(dependent);
        }
    }

    private async Task AddParentsAsync(Dictionary<ObjectId, ApiObject> selected)
    {
        foreach (var item in selected.Values.ToList())
        {
            foreach (var parent in await past.ParentsAsync(item))
            {
                if (await live.FindLastingAsync(parent.Id) is null)
                    selected.TryAdd(parent.Id, parent);
            }
        }
    }

    private async Task<UndoStep?> RestoreAsync(ApiObject item, Dictionary<ObjectId, ApiObject> selected)
    {
        if (await past.FindLastingAsync(item.Id) is null)
            return new(UndoAction.Skip, item) { Note = "it was being deleted then" };
        var volume =
            item.Kind == RestoredForm.Claim ? await past.FindAsync(new(RestoredForm.Volume, null, item.Spec("volumeName") ?? "")) : null;
        if (await live.FindLastingAsync(item.Id) is { } present)
            return await RevertAsync(item, present, volume, selected);
        if (item.Kind == "Pod" && item.Spec("restartPolicy") != "Always")
            return new(UndoAction.Skip, item) { Note = "it would run a second time" };
        if (item.Kind == RestoredForm.Volume && RetainedVolume.WhyLost(item, await live.FindAsync(item.Id)) is { } gone)
            return new(UndoAction.Skip, item) { Problem = gone };

        var (wanted, note) = RestoredForm.ToCreate(item);
        var lost = volume is null ? null : RetainedVolume.WhyLost(volume, await live.FindAsync(volume.Id));
        if (lost is not null)
            wanted.ObjectAt("spec").Remove("volumeName");
        var retained = volume is null || lost is not null ? null : new RetainedVolume(volume, item.Id, live.Api);
        return new(UndoAction.Create, item)
        {
            Wanted = wanted,
            Live = await live.FindAsync(item.Id),
            Volume = retained,
            Note = retained is null ? note : $"with the data of {volume}",
            Problem = lost is null ? null : $"it comes back empty: {lost}",
        };
    }

    private async Task<UndoStep?> RevertAsync(
        ApiObject item,
        ApiObject present,
        ApiObject? volume,
        Dictionary<ObjectId, ApiObject> selected
    )
    {
        var liveVolume = volume is null ? null : await live.FindAsync(volume.Id);
        if (volume is not null && present.Spec("volumeName") != volume.Id.Name)
            return new(UndoAction.Skip, item)
            {
                Problem = RetainedVolume.WhyLost(volume, liveVolume)
                    ?? "a new claim has its name; to get the old data, delete the new claim with its StatefulSet or pods, and run this again",
            };
        var held = RetainedVolume.IsHeld(liveVolume) ? new RetainedVolume(volume!, item.Id, live.Api) : null;
        var wanted = RestoredForm.ToRevert(item, present);
        var diff = RestoredForm.IsOnlyCreated(item)
            ? []
            : FieldChange.Between(RestoredForm.ContentOf(present), wanted, options.ShowSecrets);
        if (diff is [])
            return held is not null || await OwnerLinks.AreMissingAsync(item, present, live, selected.ContainsKey)
                ? new(UndoAction.Link, item) { Volume = held }
                : null;

        var refusal = await RefusalAsync(present, wanted);
        var mayReplace = refusal is not null && IsAboutImmutability(refusal) && !Irreplaceable.Contains(item.Kind) && !present.IsProtected;
        var action =
            refusal is null ? UndoAction.Revert
            : mayReplace && options.Replace ? UndoAction.Replace
            : UndoAction.Skip;
        return new(action, item)
        {
            Wanted = action == UndoAction.Replace ? RestoredForm.ToCreate(item).Document : wanted,
            Live = present,
            Volume = held,
            Diff = diff,
            Problem = action == UndoAction.Skip ? (mayReplace ? "it needs --replace: " : "") + refusal : null,
        };
    }

    /// <summary>What is invalid in itself could not be created again after its deletion.</summary>
    private static bool IsAboutImmutability(string refusal) =>
        Array.Exists(["immutable", "cannot change", "may not change", "updates to"], words =>
            refusal.Contains(words, StringComparison.Ordinal)
        );

    private async Task<string?> RefusalAsync(ApiObject present, System.Text.Json.Nodes.JsonObject wanted)
    {
        try
        {
            await present
                .Resource.On(live.Api)
                .UpdateDocumentAsync(RestoredForm.Onto(present, wanted), UndoStep.Manager, dryRun: true, cancel);
            return null;
        }
        catch (HttpOperationException refused)
        {
            // Anything else may pass, such as a webhook that this undo brings back. The step reports it if it does not.
            return refused.IsInvalid ? refused.Words : null;
        }
    }

    private async Task<UndoStep?> LeftOverAsync(ApiObject item, bool isLaterRelease) =>
        item.Controller is not null || await IsDerivedAsync(item, live) || await live.FindLastingAsync(item.Id) is null ? null
        // Skipping it alone would still empty a protected namespace.
        : item.IsProtected && options.Prune
            ? throw new ClusterException($"--prune would delete {item}, which has the label {ProtectedLabel.Name}")
        : item.Kind == RestoredForm.Volume ? new(UndoAction.Skip, item) { Note = "it did not exist then, but its data could not come back" }
        : isLaterRelease ? new(UndoAction.Delete, item) { Live = item, Note = "Helm would take this later revision for the deployed one" }
        : options.Prune && item.Kind == RestoredForm.Claim
            ? new(UndoAction.Delete, item) { Live = item, Note = "it did not exist then; its data may be deleted too, beyond any undo" }
        : options.Prune ? new(UndoAction.Delete, item) { Live = item, Note = "it did not exist then" }
        : new(UndoAction.Skip, item) { Note = "it did not exist then; --prune deletes it" };
}
