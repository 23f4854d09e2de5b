namespace Ballast.Laboratory.Rehearsals;

/// <summary>What the rehearsal of an upgrade has found.</summary>
/// <param name="From">The cluster's version of Kubernetes.</param>
/// <param name="To">The one that the copy was upgraded to.</param>
/// <param name="Findings">Those that break come first.</param>
/// <param name="NotChecked">What the copy could not show, one clause each.</param>
public sealed record RehearsalReport(
    string From,
    string To,
    int Objects,
    int Nodes,
    IReadOnlyList<Finding> Findings,
    IReadOnlyList<string> NotChecked
)
{
    public bool Breaks => Findings.Any(finding => finding.Breaks);
}

/// <param name="Check">
/// <c>unreadable</c>, <c>invalid</c>, <c>removed-api</c>, <c>change</c>, <c>roll</c>, <c>drain</c>, <c>upgrade</c> or <c>way-back</c>.
/// </param>
/// <param name="Breaks">False for what is only good to know.</param>
/// <param name="Resource"><c>deployments.apps</c>; empty if it is about no object.</param>
/// <param name="Name"><c>shop/web</c>.</param>
public sealed record Finding(string Check, bool Breaks, string Resource, string Name, string Detail);
