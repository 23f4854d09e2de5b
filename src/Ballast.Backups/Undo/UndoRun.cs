using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.Admin.ApplySets;
using Ballast.ApiMachinery.Objects;
using Ballast.Backups.History;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using k8s.Autorest;

namespace Ballast.Backups.Undo;

/// <summary>
/// Carries out a plan. A step that has to wait does not hold up the others, because they may be what it waits for: the pods of a webhook,
/// or the operator of a finalizer. Each method of a step returns what it waits for, or null when it is done.
/// </summary>
internal sealed class UndoRun(IReadOnlyList<UndoStep> plan, ClusterState live, UndoOptions options, ISteps steps, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);

    private readonly ApiClient _api = live.Api;
    private readonly HashSet<UndoStep> _failed = [];
    private readonly HashSet<UndoStep> _written = [];
    private readonly StepOrder _order = new(plan);

    public async Task RunAsync(CancellationToken cancel)
    {
        await EachAsync("Keep the volumes", step => step is { Volume: not null, Action: UndoAction.Create }, HoldAsync, cancel);
        await EachAsync("Delete later webhooks and policies", MayRefuseTheRest, PruneAsync, cancel);
        await EachAsync("Restore the objects", step => step.Action < UndoAction.Link, WriteAsync, cancel);
        var restored = live.Refreshed();
        await EachAsync(
            "Link owners and volumes",
            step => step.Action <= UndoAction.Link,
            (s, token) => LinkAsync(s, restored, token),
            cancel
        );
        // What is newer may be all that works until the old is back.
        if (_failed.Count == 0)
            await EachAsync("Delete what came later", step => step is { Action: UndoAction.Delete, Done: false }, PruneAsync, cancel);
        else if (plan.Any(step => step is { Action: UndoAction.Delete, Done: false }))
            steps.Warn("what came later is deleted only once all else is back");
    }

    private static bool MayRefuseTheRest(UndoStep step) =>
        step.Action == UndoAction.Delete && step.Item.Kind.EndsWith(".admissionregistration.k8s.io", StringComparison.Ordinal);

    private static async Task<string?> HoldAsync(UndoStep step, CancellationToken cancel)
    {
        await step.Volume!.HoldAsync(cancel);
        return null;
    }

    private static void RequireAsPlanned(UndoStep step, ApiObject? found)
    {
        if (found is null || step.Live?.Document.Uid != found.Document.Uid || !HasContent(found, RestoredForm.ContentOf(step.Live)))
            throw new ClusterException("it has changed since the plan: run the command again");
    }

    private static bool HasContent(ApiObject found, JsonObject content) =>
        FieldChange.Between(RestoredForm.ContentOf(found), content, showsSecrets: true) is [];

    private async Task EachAsync(
        string title,
        Func<UndoStep, bool> concerns,
        Func<UndoStep, CancellationToken, Task<string?>> attempt,
        CancellationToken cancel
    )
    {
        var all = plan.Where(concerns).Except(_failed).ToList();
        if (all.Count > 0)
            await steps.RunAsync(title, RepeatAsync, cancel);

        async Task<string> RepeatAsync(CancellationToken token)
        {
            for (var (left, poll) = (all, new Poll(PollEvery, options.Timeout, time)); left.Count > 0; )
            {
                List<(UndoStep Step, string Why)> waiting = [];
                foreach (var step in left)
                    waiting.AddRange(await TryAsync(step, () => attempt(step, token)) is { } why ? [(step, why)] : []);
                if (waiting.Count < left.Count)
                    poll = new(PollEvery, options.Timeout, time);
                else if (!await poll.NextAsync(token))
                    waiting.ForEach(given => Fail(given.Step, given.Why));
                left = [.. waiting.Select(given => given.Step).Except(_failed)];
            }
            return $"{all.Except(_failed).Count()} of {all.Count}";
        }
    }

    private async Task<string?> TryAsync(UndoStep step, Func<Task<string?>> attempt)
    {
        try
        {
            return await attempt();
        }
        catch (Exception passing)
            when (passing is HttpRequestException || (passing is HttpOperationException no && ManifestSet.MayPass(no)))
        {
            return passing.ApiMessage;
        }
        catch (Exception refused) when (refused is HttpOperationException or ClusterException)
        {
            Fail(step, refused.ApiMessage);
            return null;
        }
    }

    private void Fail(UndoStep step, string why)
    {
        step.Problem = why;
        _failed.Add(step);
    }

    private async Task<string?> WriteAsync(UndoStep step, CancellationToken cancel)
    {
        var found = await step.Item.FindAsync(_api, cancel);
        var isOld = found is not null && found.Document.Uid == step.Live?.Document.Uid;
        if (step.Action != UndoAction.Revert && (found is { Document.IsBeingDeleted: true } || (isOld && step.Action == UndoAction.Create)))
            return await AwaitDeletionAsync(found!, cancel);
        if (_order.Before(step).FirstOrDefault(other => !_written.Contains(other)) is { } first)
            return _failed.Contains(first) ? throw new ClusterException($"it needs {first.Object}") : $"it waits for {first.Object}";

        if (step.Action == UndoAction.Replace && isOld)
        {
            // Its pods would be left over with their old labels. What others own is data, and is adopted again.
            await DeleteAsync(step, found!, step.Item.Kind is "Deployment.apps" or "DaemonSet.apps" ? "Background" : "Orphan", cancel);
            return "the old one is still terminating";
        }
        if (found is not null || step.Action == UndoAction.Revert)
            await RevertAsync(step, found, cancel);
        else if (step.Volume is not null && await step.Volume.ReserveAsync(cancel) is { } notYet)
            return notYet;
        else
            await CreateAsync(step, cancel);
        _written.Add(step);
        return null;
    }

    private async Task<string> AwaitDeletionAsync(ApiObject old, CancellationToken cancel)
    {
        // Those keep a volume from being pulled from under a pod.
        var byProtection = old.Document.Finalizers.ToLookup(finalizer => finalizer.Contains("kubernetes.io/", StringComparison.Ordinal));
        if (!old.Document.IsBeingDeleted || !byProtection[false].Any() || old.Kind is ApiResource.Definition or RestoredForm.Volume)
            return "the old one is still terminating" + (old.Kind == RestoredForm.Claim ? ", until no pod uses it" : "");
        if (options.RemoveFinalizers)
        {
            var kept = new JsonArray([.. byProtection[true].Select(finalizer => (JsonNode)finalizer)]);
            await old.PatchAsync(_api, new() { ["metadata"] = new JsonObject { ["finalizers"] = kept } }, cancel);
        }
        return $"the old one waits for {string.Join(", ", byProtection[false])}; --remove-finalizers skips that clean-up";
    }

    private async Task CreateAsync(UndoStep step, CancellationToken cancel)
    {
        try
        {
            await step.Item.Resource.On(_api).CreateDocumentAsync(step.Wanted!, UndoStep.Manager, cancel);
        }
        catch (HttpOperationException refused)
            when (step.Item.Kind == "Service" && ServiceAddresses.GiveUp(step.Wanted!, refused) is { } lost)
        {
            step.Problem = step.Problem is null ? lost : $"{step.Problem}; {lost}";
            await CreateAsync(step, cancel);
            return;
        }
        if (step.Item.Kind == "Service")
            step.Problem = await ServiceAddresses.RestoreExternalAsync(step.Item, _api, cancel) ?? step.Problem;
    }

    private async Task RevertAsync(UndoStep step, ApiObject? found, CancellationToken cancel)
    {
        if (found is null || (step.Volume is not null && found.Spec("volumeName") != step.Item.Spec("volumeName")))
            throw new ClusterException("it was deleted or made anew since the plan: run the command again");
        // An earlier attempt may have got through without its answer.
        var wanted = RestoredForm.ToRevert(step.Item, found);
        if (RestoredForm.IsOnlyCreated(found) || HasContent(found, wanted))
            return;
        // Each new namespace gets that one at once.
        if (step is not { Action: UndoAction.Create, Item.Id: { Kind: "ServiceAccount", Name: "default" } })
            RequireAsPlanned(step, found);
        await found.Resource.On(_api).UpdateDocumentAsync(RestoredForm.Onto(found, wanted), UndoStep.Manager, dryRun: false, cancel);
    }

    private async Task<string?> LinkAsync(UndoStep step, ClusterState restored, CancellationToken cancel)
    {
        var found = await step.Item.FindAsync(_api, cancel) ?? throw new ClusterException("something has deleted it again");
        if (await OwnerLinks.RestoreAsync(step.Item, found, restored, cancel) is [_, ..] gone)
            step.Note = $"without its owner {string.Join(", ", gone)}, which is gone";
        var waiting = step.Volume is null ? null : await step.Volume.ReleaseHoldAsync(found.Document.Uid, cancel);
        step.Done = waiting is null;
        return waiting;
    }

    private async Task<string?> PruneAsync(UndoStep step, CancellationToken cancel)
    {
        if (await step.Item.FindAsync(_api, cancel) is { Document.IsBeingDeleted: false } found)
            await DeleteAsync(step, found, "Background", cancel);
        step.Done = true;
        return null;
    }

    private Task<bool> DeleteAsync(UndoStep step, ApiObject found, string propagation, CancellationToken cancel)
    {
        RequireAsPlanned(step, found);
        return found.Resource.On(_api).TryDeleteAsync(found.Id.Namespace, found.Id.Name, found.Document.Uid, cancel, propagation);
    }
}
