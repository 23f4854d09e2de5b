using System.CommandLine;
using System.Text.Encodings.Web;
using System.Text.Json;
using Ballast.ApiMachinery.Serialization;

namespace Ballast.Commands;

/// <summary>Results as a table for people, or as JSON for programs.</summary>
internal sealed class Output
{
    private static readonly JsonCodec Json = new(
        new(JsonSerializerDefaults.Web) { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }
    );

    private readonly Option<string> _form = new("-o", "--output")
    {
        Description = "The output format.",
        DefaultValueFactory = _ => "table",
    };

    public Output(Command command)
    {
        _form.AcceptOnlyFromAmong("table", "json");
        command.Options.Add(_form);
    }

    public bool IsJson(ParseResult result) => result.GetValue(_form) == "json";

    public static void WriteJson<T>(T value) => Console.WriteLine(Json.Serialize(value));

    /// <summary>Writes the rows in the form that was asked for.</summary>
    public void Write<T>(ParseResult result, IReadOnlyList<T> rows, params (string Column, Func<T, string> Cell)[] columns)
    {
        if (IsJson(result))
            WriteJson(rows);
        else
            WriteTable([.. columns.Select(c => c.Column)], rows.Select(row => columns.Select(c => c.Cell(row)).ToArray()));
    }

    public static void WriteLines(IEnumerable<string> lines)
    {
        foreach (var line in lines)
            Console.WriteLine(line);
    }

    /// <summary>Columns as wide as their widest cell.</summary>
    /// <param name="below">More lines for the row of that index.</param>
    public static void WriteTable(string[] columns, IEnumerable<string[]> rows, Func<int, IEnumerable<string>>? below = null)
    {
        var lines = rows.Prepend(columns).ToArray();
        var widths = columns.Select((_, i) => lines.Max(l => l[i].Length)).ToArray();
        foreach (var (index, line) in lines.Index())
        {
            Console.WriteLine(string.Join("   ", line.Select((cell, i) => cell.PadRight(widths[i]))).TrimEnd());
            if (index > 0 && below is not null)
                WriteLines(below(index - 1));
        }
    }
}
