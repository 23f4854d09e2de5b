namespace Ballast.Admin.ApplySets;

/// <summary>In kubectl's words.</summary>
public enum ManifestAction
{
    Unchanged,
    Created,
    Configured,
    Pruned,

    /// <summary>It has left the manifests, but data would go with it.</summary>
    Kept,
}

/// <summary>What became, or would become, of one object.</summary>
/// <param name="Kind">With its group: <c>Deployment.apps</c>.</param>
/// <param name="Namespace">Null if the kind has none.</param>
/// <param name="Name">Its name.</param>
/// <param name="Action">What is done to it.</param>
public sealed record ManifestChange(string Kind, string? Namespace, string Name, ManifestAction Action)
{
    /// <summary>It has left the manifests, and no later run could bring back what goes with it.</summary>
    internal bool HoldsData { get; init; }

    /// <summary>For a namespace that has left the manifests, the names of the claims in it.</summary>
    internal IReadOnlyList<string> Claims { get; init; } = [];

    public ObjectId Id => new(Kind, Namespace, Name);

    /// <summary>A release may need it until it is uninstalled. Of the others, its operator may have to see the deletion.</summary>
    public bool IsPrerequisite => Kind != "Service" && ManifestSet.StageOf(Kind) < ManifestSet.StageOf("Pod");

    /// <summary>A sentence for each object with data that has left the manifests.</summary>
    public static IEnumerable<string> Warnings(IEnumerable<ManifestChange> changes) =>
        from change in changes
        where change.HoldsData
        let claims = change.Claims.Count == 0 ? "" : $": {string.Join(", ", change.Claims.Select(name => $"persistentvolumeclaim/{name}"))}"
        select change.Action == ManifestAction.Kept
            ? $"{change.Subject} has left the manifests, but is kept: --prune=data deletes it, and its data with it{claims}"
            : $"{change.Subject} has left the manifests: --prune=data deletes it, and its data with it{claims}";

    /// <summary><c>deployment.apps/web in shop created</c>.</summary>
    public override string ToString() => $"{Subject} {Word(Action)}";

    private string Subject => $"{Kind.ToLowerInvariant()}/{Name}{(Namespace is null ? "" : $" in {Namespace}")}";

    private static string Word(ManifestAction action) => action.ToString().ToLowerInvariant();
}
