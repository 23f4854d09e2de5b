using System.Text.Json.Nodes;
using Ballast.Backups.History;
using Ballast.Monitoring.Observations;

namespace Ballast.Commands.History;

/// <summary>A table with a diff below each row. Tenants choose most of its text.</summary>
internal static class DiffTable
{
    public static void Write(string[] columns, IReadOnlyList<(string[] Cells, IReadOnlyList<FieldChange>? Diff)> rows) =>
        Output.WriteTable(columns, rows.Select(row => Array.ConvertAll(row.Cells, UntrustedText.Printable)), below: row =>
            (rows[row].Diff ?? []).SelectMany(LinesOf).Select(line => "    " + UntrustedText.Printable(line))
        );

    /// <summary>Of a file in a ConfigMap, only the lines from the first to the last that differ.</summary>
    private static IEnumerable<string> LinesOf(FieldChange change)
    {
        var (old, now) = (Split(change.Before), Split(change.After));
        if (old.Length <= 1 && now.Length <= 1)
            return [.. old.Select(value => $"- {change.Path}: {value}"), .. now.Select(value => $"+ {change.Path}: {value}")];
        var head = old.AsSpan().CommonPrefixLength(now);
        var tail = old.Skip(head).Reverse().Zip(now.Skip(head).Reverse()).TakeWhile(pair => pair.First == pair.Second).Count();
        return
        [
            $"  {change.Path}, from line {head + 1}:",
            .. old[head..^tail].Select(line => $"-   {line}"),
            .. now[head..^tail].Select(line => $"+   {line}"),
        ];
    }

    private static string[] Split(JsonNode? value) =>
        value is null ? []
        : value is JsonValue ? $"{value}".Split('\n')
        : [value.ToJsonString()];
}
