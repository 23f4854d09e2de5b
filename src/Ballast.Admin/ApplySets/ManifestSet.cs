using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.Client.Discovery;
using Ballast.ComponentBase.Waiting;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Admin.ApplySets;

/// <summary>
/// Makes a cluster have the objects of some manifests, by server-side apply, and prunes those that it had from earlier ones. The parent
/// names a kind or namespace before anything is created there, and until all is pruned there, so a run can be killed at any point.
/// </summary>
/// <param name="api">An administrator's client.</param>
/// <param name="manifests">For one run: they keep what the API refuses.</param>
/// <param name="steps">Is warned of what is left in place.</param>
public sealed class ManifestSet(ApiClient api, ManifestFiles manifests, ISteps steps, TimeProvider time)
{
    public const string DefinitionKind = "CustomResourceDefinition.apiextensions.k8s.io";

    public const string MemberLabel = ApplySetParent.MemberLabel;
    public const string FieldManager = "ballast";

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>What others need comes first. Every other kind follows, and what intercepts requests is last.</summary>
    private static readonly string[][] Stages =
    [
        ["Namespace"],
        [DefinitionKind],
        ["ServiceAccount", "Secret", "ConfigMap", "LimitRange", "ResourceQuota", "PriorityClass.scheduling.k8s.io"],
        ["Role.rbac.authorization.k8s.io", "ClusterRole.rbac.authorization.k8s.io", "StorageClass.storage.k8s.io", "Service"],
        ["RoleBinding.rbac.authorization.k8s.io", "ClusterRoleBinding.rbac.authorization.k8s.io"],
    ];

    private readonly ResourceDiscovery _kinds = new(api) { RemembersMisses = true };

    /// <summary>How long an object may wait for its kind, or for a webhook that is just starting.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary><c>--prune</c>: also deletes namespaces, definitions, claims and volumes. Otherwise they stay in the set.</summary>
    public bool PrunesData { get; init; }

    public ChartHoldings Charts { get; init; } = new();

    /// <summary>Leaves each <see cref="ManifestChange.IsPrerequisite"/> to a later run.</summary>
    public bool IsBeforeUninstalls { get; init; }

    /// <param name="dryRun">Has the API check every object, and changes nothing.</param>
    /// <param name="cancel">Cancels the operation; a later run continues.</param>
    /// <returns>Every object, also the unchanged ones.</returns>
    /// <exception cref="ClusterException">Names each object that was refused, with its file and line. Nothing is pruned then.</exception>
    public Task<IReadOnlyList<ManifestChange>> RunAsync(bool dryRun, CancellationToken cancel) =>
        ApiFailures.TranslateAsync<IReadOnlyList<ManifestChange>>(async () =>
        {
            var before = await ApplySetParent.ReadAsync(api, cancel);
            if (manifests.Objects.Count == 0 && before.Kinds.Count == 0)
                return [];
            var wanted = await CheckAsync(cancel);
            if (!dryRun)
                await before.Union(wanted).WriteAsync(api, cancel);
            var applied = await ApplyAsync(dryRun, cancel);
            manifests.Check(exitCode: 1, dryRun ? null : "the other objects are applied, and nothing is pruned until all are");
            var pruning = new ApplySetPruning(_kinds, steps)
            {
                PrunesData = PrunesData,
                Charts = Charts,
                IsBeforeUninstalls = IsBeforeUninstalls,
            };
            var (left, remaining) = await pruning.RunAsync(before, applied, dryRun, cancel);
            if (!dryRun)
                await wanted.Union(remaining).WriteAsync(api, cancel);
            return [.. applied, .. left];
        });

    /// <summary>
    /// Applies what charts may need, such as namespaces and Secrets, and prunes nothing. An object that needs a chart's kind, namespace or
    /// webhook is left to <see cref="RunAsync"/>.
    /// </summary>
    /// <exception cref="ClusterException">Names each object that was refused for good.</exception>
    public Task PrepareForChartsAsync(CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            var wanted = await CheckAsync(cancel);
            await (await ApplySetParent.ReadAsync(api, cancel)).Union(wanted).WriteAsync(api, cancel);
            foreach (var name in Charts.Namespaces)
            {
                if (await api.Resources<V1Namespace>().FindAsync(null, name, cancel) is null)
                    await api.Resources<V1Namespace>().CreateAsync(new() { Metadata = new() { Name = name } }, cancel);
            }
            var applied = await ApplyAsync(dryRun: false, cancel, waits: false);
            manifests.Check(exitCode: 1, "the other objects are applied, and no chart is changed until all are");
            return applied;
        });

    /// <summary>Whether there is nothing to apply, and nothing that could be pruned.</summary>
    public async Task<bool> IsEmptyAsync(CancellationToken cancel) =>
        manifests.Objects.Count == 0 && (await ApplySetParent.ReadAsync(api, cancel)).Kinds.Count == 0;

    public static int StageOf(string groupKind) =>
        Array.FindIndex(Stages, stage => stage.Contains(groupKind)) is >= 0 and var stage ? stage
        : groupKind.EndsWith(".admissionregistration.k8s.io", StringComparison.Ordinal) ? Stages.Length + 1
        : Stages.Length;

    /// <summary>Finds what is wrong before anything is written.</summary>
    private async Task<ApplySetParent> CheckAsync(CancellationToken cancel)
    {
        Dictionary<(string Kind, string? Namespace, string Name), ManifestObject> seen = [];
        foreach (var item in manifests.Objects)
        {
            var served = await _kinds.FindAsync(item.GroupKind, cancel);
            // Only the API's own groups have no dot. Another's kinds may come with a definition, or from an operator.
            if (!item.Kind.Group.Contains('.', StringComparison.Ordinal) && await _kinds.FindAsync(item.Kind, cancel) is null)
                item.Source["kind"].Refuse(NotServed(item));
            var key = (item.GroupKind, NamespaceOf(item, served), item.Name);
            if (!seen.TryAdd(key, item))
                item.Source.Refuse($"{item.Kind.Kind} {item.Name} is also in {seen[key].Source.File.Name}");
        }
        manifests.Check(exitCode: 2);
        return new(seen.Keys.Select(key => key.Kind).ToHashSet(), seen.Keys.Select(key => key.Namespace).OfType<string>().ToHashSet());
    }

    private async Task<List<ManifestChange>> ApplyAsync(bool dryRun, CancellationToken cancel, bool waits = true)
    {
        List<ManifestChange> done = [];
        var left = manifests.Objects.OrderBy(item => StageOf(item.GroupKind)).ToList();
        for (var (poll, isHopeless) = (new Poll(PollEvery, Timeout, time), dryRun); ; _kinds.Forget())
        {
            List<(ManifestObject Item, string Why)> waiting = [];
            foreach (var item in left)
            {
                try
                {
                    if (await (dryRun ? DryRunAsync(item, done, cancel) : SendAsync(item, dryRun, cancel)) is { } change)
                        done.Add(change);
                    else
                        waiting.Add((item, NotServed(item)));
                }
                catch (HttpOperationException refused) when (MayPass(refused) || (!waits && (refused.IsNotFound || MayNeedChart(item))))
                {
                    waiting.Add((item, refused.StatusMessage));
                }
                catch (Exception refused) when (refused is HttpOperationException or ClusterException)
                {
                    item.Source.Refuse($"{item.Kind.Kind} {item.Name}: {refused.ApiMessage}");
                    isHopeless = true; // The others may be waiting for this one.
                }
            }
            if (!waits)
                return done;
            left = waiting.ConvertAll(other => other.Item);
            if (left.Count > 0 && !isHopeless && await poll.NextAsync(cancel))
                continue;
            waiting.ForEach(other => other.Item.Source.Refuse($"{other.Item.Kind.Kind} {other.Item.Name}: {other.Why}"));
            return done;
        }
    }

    /// <summary>The API cannot check an object before its namespace and its definition are there.</summary>
    private async Task<ManifestChange?> DryRunAsync(ManifestObject item, List<ManifestChange> earlier, CancellationToken cancel)
    {
        var served = await _kinds.FindAsync(item.GroupKind, cancel);
        var ns = NamespaceOf(item, served);
        var definition = manifests.Objects.FirstOrDefault(other => other.Defines == item.GroupKind);
        if (served is null && definition is null)
            steps.Warn($"{item.Name}: {NotServed(item)}, so a chart or something in the manifests has to install it");
        if (served is null || earlier.Exists(c => c is { Kind: "Namespace", Action: ManifestAction.Created } && c.Name == ns))
            return new(item.GroupKind, ns, item.Name, ManifestAction.Created);
        if (ns is not null && Charts.Namespaces.Contains(ns) && await api.Resources<V1Namespace>().FindAsync(null, ns, cancel) is null)
            return new(item.GroupKind, ns, item.Name, ManifestAction.Created);
        if (earlier.Exists(c => c is { Kind: DefinitionKind, Action: ManifestAction.Configured } && c.Name == definition?.Name))
            return await UncheckedAsync();
        try
        {
            return await SendAsync(item, dryRun: true, cancel) ?? (MayNeedChart(item) ? await UncheckedAsync() : null);
        }
        // Such as a pod whose service account or priority class is new as well.
        catch (HttpOperationException early)
            when (MayNeedChart(item) || (early.IsForbidden && MayPass(early) && earlier.Exists(c => c.Action == ManifestAction.Created)))
        {
            return await UncheckedAsync();
        }

        async Task<ManifestChange> UncheckedAsync() =>
            new(
                item.GroupKind,
                ns,
                item.Name,
                await served.Client.FindAsync(ns, item.Name, cancel) is null ? ManifestAction.Created : ManifestAction.Configured
            );
    }

    /// <returns>Null if its kind is not served.</returns>
    private async Task<ManifestChange?> SendAsync(ManifestObject item, bool dryRun, CancellationToken cancel)
    {
        if (await _kinds.FindAsync(item.Kind, cancel) is not { } served)
            return null;
        var ns = NamespaceOf(item, served);
        var before = await served.Client.FindDocumentAsync(ns, item.Name, cancel);
        if ((string?)before?["metadata"]?["labels"]?[ApplySetParent.MemberLabel] is { } set && set != ApplySetParent.Id)
            throw new ClusterException($"it is part of another ApplySet, {set}: remove it from one of the two");
        if (before?["metadata"]?["deletionTimestamp"] is not null)
            throw new ClusterException("it is being deleted: run the command again when it is gone");
        var after = await served.Client.ApplyAsync(ns, item.Name, AsMember(item, ns), FieldManager, dryRun, cancel);
        var action =
            before is null ? ManifestAction.Created
            : JsonNode.DeepEquals(Content(before), Content(after)) ? ManifestAction.Unchanged
            : ManifestAction.Configured;
        return new(item.GroupKind, ns, item.Name, action);
    }

    private static JsonObject AsMember(ManifestObject item, string? ns)
    {
        var document = item.Source.Value!.DeepClone().AsObject();
        var metadata = document["metadata"]!.AsObject();
        // What kubectl get has printed must not pin the object to the cluster that it came from.
        foreach (var name in new[] { "namespace", "uid", "resourceVersion", "creationTimestamp", "managedFields" })
            metadata.Remove(name);
        if (ns is not null)
            metadata["namespace"] = ns;
        if (metadata["labels"] is not JsonObject labels)
            metadata["labels"] = labels = [];
        labels[ApplySetParent.MemberLabel] = ApplySetParent.Id;
        return document;
    }

    /// <summary>Without what controllers change meanwhile.</summary>
    private static JsonObject Content(JsonObject document)
    {
        document.Remove("status");
        foreach (var name in new[] { "resourceVersion", "managedFields" })
            document["metadata"]!.AsObject().Remove(name);
        return document;
    }

    private string? NamespaceOf(ManifestObject item, DiscoveredResource? served)
    {
        var definition = served is null ? manifests.Objects.FirstOrDefault(other => other.Defines == item.GroupKind) : null;
        return served?.IsNamespaced ?? $"{definition?.Source.Value!["spec"]!["scope"]}" != "Cluster" ? item.Namespace ?? "default" : null;
    }

    /// <summary>A chart may bring the field or the version that a custom resource uses.</summary>
    private bool MayNeedChart(ManifestObject item) =>
        Charts.AreChanging && item.Kind.Group.Contains('.', StringComparison.Ordinal) && StageOf(item.GroupKind) == Stages.Length;

    private static string NotServed(ManifestObject item) => $"the cluster has no kind {item.Kind.Kind} in {item.Kind.GroupVersion}";

    /// <summary>A definition that one API server lacks yet, a namespace's first service account, or a webhook without pods.</summary>
    private static bool MayPass(HttpOperationException refused) =>
        refused.Code is 409 or 429 or 503 or 504
        || (refused.IsNotFound && refused.Status?.Details?.Kind != "namespaces")
        || refused.IsReferenceMissing
        || refused.IsWebhookFailure;
}
