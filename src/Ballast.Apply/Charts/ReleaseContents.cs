using Ballast.Apply.AddOns;

namespace Ballast.Apply.Charts;

/// <summary>All that a revision of a release is made of.</summary>
/// <param name="Definitions">Those of its <c>crds/</c>. Helm's record of a revision lacks those of subcharts.</param>
internal sealed record ReleaseContents(
    IReadOnlyList<ClusterObject> Objects,
    IReadOnlyList<ClusterObject> Hooks,
    IReadOnlyList<ClusterObject> Definitions
)
{
    private const string Hook = "helm.sh/hook";

    public static ReleaseContents None { get; } = new([], [], []);

    public IEnumerable<ClusterObject> All => [.. Objects, .. Hooks, .. Definitions];

    public static ReleaseContents Of(List<ClusterObject> templates, IReadOnlyList<ClusterObject> definitions) =>
        new(
            templates.FindAll(item => item.Annotation(Hook) is null),
            templates.FindAll(item => item.Annotation(Hook) is not null),
            definitions
        );

    /// <param name="action"><c>install</c>, <c>upgrade</c> or <c>delete</c>.</param>
    public List<ClusterObject> HooksOf(string action) =>
        [.. Hooks.Where(item => item.Annotation(Hook)!.Contains($"-{action}", StringComparison.OrdinalIgnoreCase))];
}
