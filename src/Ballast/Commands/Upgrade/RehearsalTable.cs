using Ballast.Laboratory.Rehearsals;

namespace Ballast.Commands.Upgrade;

/// <summary>The report of a rehearsal, for people.</summary>
internal static class RehearsalTable
{
    /// <summary>More objects with the same finding share a row.</summary>
    private const int MostRows = 3;

    public static void Write(RehearsalReport report)
    {
        var same = report.Findings.GroupBy(finding => finding with { Name = "" }, finding => finding.Name).ToList();
        var rows =
            from names in same
            from name in names.Count() > MostRows ? [$"{names.First()} and {names.Count() - 1} more"] : names.ToList()
            select new[] { names.Key.Breaks ? "breaks" : "note", names.Key.Check, $"{names.Key.Resource} {name}", names.Key.Detail };
        if (same.Count > 0)
        {
            Output.WriteTable(["VERDICT", "CHECK", "OBJECT", "DETAIL"], rows);
            Console.WriteLine(same.Exists(names => names.Count() > MostRows) ? "-o json names every object.\n" : "");
        }
        Output.WriteLines(report.NotChecked.Select(what => $"Not checked: {what}."));
        var breaks = report.Findings.Count(finding => finding.Breaks);
        Console.WriteLine(
            (report.From == report.To ? $"This build at Kubernetes {report.To}" : $"Kubernetes {report.From} to {report.To} and back")
                + $", with {report.Objects} objects and {report.Nodes} {(report.Nodes == 1 ? "node" : "nodes")}: "
                + $"{(breaks == 0 ? "nothing" : breaks == 1 ? "1 thing" : $"{breaks} things")} would break."
        );
    }
}
