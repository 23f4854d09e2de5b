namespace Ballast.Admin.ApplySets;

/// <param name="Kind"><c>Deployment.apps</c>.</param>
/// <param name="Namespace">Null if the kind has none.</param>
public sealed record ObjectId(string Kind, string? Namespace, string Name);

/// <summary>What the manifests must know of the Helm releases beside them, as those will be after this run.</summary>
public sealed record ChartHoldings
{
    /// <summary>On an object of a chart's <c>crds/</c>, which Helm does not mark: <c>NAMESPACE/NAME</c> of its release.</summary>
    public const string ReleaseAnnotation = "ballast.dev/release";

    /// <summary>Those of the file's charts. They count as being there, and are not pruned.</summary>
    public IReadOnlyList<string> Namespaces { get; init; } = [];

    /// <summary>They are not pruned, nor are their namespaces and definitions. Null if they are unknown: then nothing is.</summary>
    public IReadOnlyList<ObjectId>? Objects { get; init; } = [];

    /// <summary>A release is installed or upgraded, so a custom resource that is refused now may be accepted afterwards.</summary>
    public bool AreChanging { get; init; }
}
