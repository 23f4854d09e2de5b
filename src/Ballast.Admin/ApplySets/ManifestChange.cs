namespace Ballast.Admin.ApplySets;

/// <summary>In kubectl's words.</summary>
public enum ManifestAction
{
    Unchanged,
    Created,
    Configured,
    Pruned,
}

/// <summary>What became, or would become, of one object.</summary>
/// <param name="Kind">With its group: <c>Deployment.apps</c>.</param>
/// <param name="Namespace">Null if the kind has none.</param>
/// <param name="Name">Its name.</param>
/// <param name="Action">What is done to it.</param>
public sealed record ManifestChange(string Kind, string? Namespace, string Name, ManifestAction Action)
{
    /// <summary><c>2 created, 1 pruned</c>.</summary>
    public static string Summary(IEnumerable<ManifestChange> changes) =>
        string.Join(", ", changes.CountBy(change => change.Action).Select(count => $"{count.Value} {Word(count.Key)}"));

    /// <summary><c>deployment.apps/web in shop created</c>.</summary>
    public override string ToString() => $"{Kind.ToLowerInvariant()}/{Name}{(Namespace is null ? "" : $" in {Namespace}")} {Word(Action)}";

    private static string Word(ManifestAction action) => action.ToString().ToLowerInvariant();
}
