using Ballast.Admin;
using Ballast.Admin.ApplySets;
using Ballast.ApiMachinery.Objects;
using Ballast.Apply.AddOns;
using Ballast.Apply.Facts;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Apply.Charts;

/// <summary>Installs, upgrades and uninstalls releases. Each step starts from what the cluster has, so it can be killed anywhere.</summary>
internal sealed class ReleaseSteps(ChartStore store, ChartCluster cluster)
{
    private const int MostReasons = 3;

    private static readonly TimeSpan UninstallTimeout = TimeSpan.FromMinutes(5);

    /// <exception cref="ClusterException">The release is somebody else's, and the file does not ask for it.</exception>
    public static void RefuseForeign(Chart chart, ReleaseHistory history)
    {
        if (history is { Exists: true, IsOurs: false } && !chart.Settings.TakeOwnership)
            throw new ClusterException(
                "somebody else has installed a release of this name: choose another, or add \"takeOwnership: true\" to replace its chart "
                    + "and values with the file's"
            );
    }

    /// <summary>Helm's arguments for the next revision.</summary>
    public async Task<string[]> CommandAsync(Chart chart, ReleaseHistory history, CancellationToken cancel) =>
        [
            .. history.NextRevision(await store.DigestAsync(chart, cancel)),
            .. await store.ArgumentsAsync(chart, cancel),
            .. (await store.HelmAsync(cancel)).TakingFields,
            .. chart.Settings.TakeOwnership ? (string[])["--take-ownership"] : [],
        ];

    /// <exception cref="ClusterException">It has failed. Only an upgrade has been rolled back, if the file allows it.</exception>
    public async Task InstallAsync(Chart chart, ReleaseFacts facts, CancellationToken cancel)
    {
        var history = await ReleaseHistory.ReadAsync(cluster.Api, chart.Release, cancel);
        RefuseForeign(chart, history);
        if (history.IsPending ? history.WasInterrupted : history.IsInTheWay)
            await cluster.Api.Resources<V1Secret>().UpdateAsync(history.Ended(), cancel);
        await EnsureNamespaceAsync(chart.Release, facts.Rendered!, cancel);
        await new ChartDefinitions(chart, cluster).ApplyAsync(facts.Definitions, cancel);
        await ForgetWhatBecomesAHookAsync(facts, cancel);
        await CreateSkippedHooksAsync(facts, cancel);
        // A rollback would delete what the failed revision has taken over.
        var before = (history.Current?.Contents.Objects ?? []).Select(item => item.Key);
        var guarded = history.HasWorked ? facts.Kept.Concat(facts.Rendered!.Objects.ExceptBy(before, item => item.Key)) : [];
        await new KeptObjects(cluster).DuringAsync(guarded, () => NextRevisionAsync(chart, history, facts, cancel), cancel);
    }

    public async Task UninstallAsync(ReleaseFacts facts, CancellationToken cancel)
    {
        var release = facts.Release;
        var kept = facts.Kept;
        if (await ReleaseHistory.ReadAsync(cluster.Api, release, cancel) is not { IsOurs: true, Last: { } last })
            return;
        var objects = last.Contents.Objects;
        List<ClusterObject> deleted = [];
        foreach (var item in objects.ExceptBy(kept.Select(item => item.Key), item => item.Key))
        {
            // Helm cannot uninstall a release with a kind that is no longer served.
            if (await cluster.Kinds.FindAsync(item.Kind, cancel) is not null)
                deleted.Add(item);
        }
        // The hooks leave the record too: after a killed run, nothing would show any more that objects were taken over.
        if (deleted.Count < objects.Count || facts.WhyNoHooks is not null)
            await cluster.Api.Resources<V1Secret>().UpdateAsync(last.WithOnly(deleted, keepsHooks: facts.WhyNoHooks is null), cancel);
        string[] command = ["uninstall", release.Name, $"--namespace={release.Namespace}", "--wait", TimeoutFlag(UninstallTimeout)];
        await (await store.HelmAsync(cancel)).RunAsync(command, cancel, cluster, UninstallTimeout);
    }

    /// <summary>
    /// With <c>--create-namespace</c>, Helm 4 takes another release's labels from the namespace. One that the chart has itself needs the
    /// release's marks, or Helm refuses it as somebody else's.
    /// </summary>
    private async Task EnsureNamespaceAsync(ReleaseName release, ReleaseContents rendered, CancellationToken cancel)
    {
        var namespaces = cluster.Api.Resources<V1Namespace>();
        var space = await namespaces.FindAsync(null, release.Namespace, cancel)
            ?? await namespaces.CreateAsync(new() { Metadata = new() { Name = release.Namespace } }, cancel);
        if (
            space.GetAnnotation(ReleaseName.NameAnnotation) is not null
            || !rendered.Objects.Any(item => (item.Kind, item.Name) == ("Namespace", space.Name()))
        )
            return;
        space.SetLabel("app.kubernetes.io/managed-by", "Helm");
        space.SetAnnotation(ReleaseName.NameAnnotation, release.Name);
        space.SetAnnotation(ReleaseName.NamespaceAnnotation, release.Namespace);
        await namespaces.UpdateAsync(space, cancel);
    }

    /// <summary>Helm would recreate it as a hook, without our mark, and then delete it as an object that has left.</summary>
    private async Task ForgetWhatBecomesAHookAsync(ReleaseFacts facts, CancellationToken cancel)
    {
        var keys = facts.Kept.Select(item => item.Key).Intersect(facts.Hooks.Select(hook => hook.Key)).ToList();
        if (keys.Count > 0 && (await ReleaseHistory.ReadAsync(cluster.Api, facts.Release, cancel)).Current is { } current)
            await cluster
                .Api.Resources<V1Secret>()
                .UpdateAsync(current.WithOnly(current.Contents.Objects.ExceptBy(keys, item => item.Key), keepsHooks: true), cancel);
    }

    /// <summary>Helm skips all or none. Those that run nothing, and are meant to stay, may be what the pods need.</summary>
    private async Task CreateSkippedHooksAsync(ReleaseFacts facts, CancellationToken cancel)
    {
        foreach (var hook in facts.Hooks.Where(hook => facts.WhyNoHooks is not null && IsLasting(hook)))
        {
            if (await cluster.FindAsync(hook, cancel) is null && await cluster.Kinds.FindAsync(hook.Kind, cancel) is { } served)
                await served.Client.ApplyAsync(
                    served.IsNamespaced ? hook.Namespace : null,
                    hook.Name,
                    hook.Document,
                    "helm",
                    dryRun: false,
                    cancel
                );
        }

        static bool IsLasting(ClusterObject hook) =>
            (hook.Kind == ReleaseLosses.Claim || ManifestSet.StageOf(hook.Kind) < ManifestSet.StageOf("Pod"))
            && hook.Annotation("helm.sh/hook-delete-policy")?.Contains("hook-succeeded", StringComparison.Ordinal) != true;
    }

    /// <summary>Helm could roll back by itself, but the pods that tell why would be gone by then.</summary>
    private async Task NextRevisionAsync(Chart chart, ReleaseHistory history, ReleaseFacts facts, CancellationToken cancel)
    {
        string[] command = [.. await CommandAsync(chart, history, cancel), .. facts.WhyNoHooks is null ? [] : (string[])["--no-hooks"]];
        if (await FailureOfAsync(command, chart, facts.Rendered!, cancel) is not { } failure)
            return;
        var made = (await ReleaseHistory.ReadAsync(cluster.Api, chart.Release, cancel)).Last;
        if (made is not { Status: "failed" } || made.Revision == history.Last?.Revision)
            throw new ClusterException($"release {chart.Release} has failed: {chart.WithoutValues(failure)}");
        var reasons = await ReasonsAsync(facts.Rendered!.Objects.Concat(facts.Hooks).Where(item => item.Pod is not null), cancel);
        var outcome =
            chart.Settings.RollbackOnFailure && history.Deployed is { } working
                ? await RollBackAsync(chart, working, cancel)
                : "is left as it is";
        throw new ClusterException(
            $"release {chart.Release} has failed, and {outcome}: {string.Join("; ", reasons.Append(chart.WithoutValues(failure)))}"
        );
    }

    private async Task<string> RollBackAsync(Chart chart, ReleaseRecord to, CancellationToken cancel)
    {
        var helm = await store.HelmAsync(cancel);
        var settings = chart.Settings;
        string[] command = ["rollback", settings.Name, $"{to.Revision}", $"--namespace={settings.Namespace}", .. helm.TakingFields];
        return await FailureOfAsync(command, chart, to.Contents, cancel) is { } failure
            ? $"so has its rollback to revision {to.Revision} ({chart.WithoutValues(failure)})"
            : $"is rolled back to revision {to.Revision}";
    }

    /// <summary>Has Helm make a revision, and waits until that is ready.</summary>
    private async Task<string?> FailureOfAsync(string[] command, Chart chart, ReleaseContents contents, CancellationToken cancel)
    {
        var helm = await store.HelmAsync(cancel);
        var timeout = chart.Settings.Timeout;
        var wait = new WorkloadWait(contents, cluster);
        var waitsHere = await wait.IsNeededAsync(cancel);
        try
        {
            await helm.RunAsync([.. command, .. waitsHere ? [] : (string[])["--wait"], TimeoutFlag(timeout)], cancel, cluster, timeout);
        }
        catch (ClusterException failed)
        {
            return $"Helm says: {failed.Message}";
        }
        if (!waitsHere || await wait.RunAsync(timeout, cancel) is not { } late)
            return null;
        var made = (await ReleaseHistory.ReadAsync(cluster.Api, chart.Release, cancel)).Last;
        var failure = $"{late} is not ready in time";
        if (made is { Status: "deployed" })
            await cluster.Api.Resources<V1Secret>().UpdateAsync(made.With("failed", failure), cancel);
        return failure;
    }

    private static string TimeoutFlag(TimeSpan timeout) => $"--timeout={(long)timeout.TotalSeconds}s";

    private async Task<IEnumerable<string>> ReasonsAsync(IEnumerable<ClusterObject> workloads, CancellationToken cancel)
    {
        List<string?> reasons = [];
        try
        {
            foreach (var workload in workloads)
                reasons.Add(await new PodReasons(cluster.Api).FindAsync(workload.Name, PodsOf(workload), cancel));
        }
        catch (Exception unavailable) when (unavailable.IsApiFailure)
        {
            reasons.Add($"its pods cannot be read: {unavailable.ApiMessage}"); // The rollback matters more.
        }
        return reasons.OfType<string>().Distinct().Take(MostReasons);
    }

    private static ListScope PodsOf(ClusterObject workload) =>
        workload.Kind == "Job.batch" ? new(workload.Namespace, $"job-name={workload.Name}")
        : workload.Kind != "Pod" && workload.Pod!.Labels is { Count: > 0 } labels
            ? new(workload.Namespace, string.Join(',', labels.Select(label => $"{label.Key}={label.Value}")))
        : ListScope.One(workload.Namespace, workload.Name);
}
