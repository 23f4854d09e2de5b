using Ballast.Drills;
using Ballast.Drills.Reports;

namespace Ballast.Commands.Drill;

/// <summary>Prints a row and saves the report after each scenario. On a terminal, the last line says what is happening.</summary>
internal sealed class DrillProgress(TextWriter table, string? folder) : IDrillProgress, IDisposable
{
    public DrillReport? Last { get; private set; }

    public void Doing(string what)
    {
        if (Console.IsErrorRedirected)
            return;
        try
        {
            // Without wrapping, so that the next call erases all of it.
            Console.Error.Write($"\r\e[K\e[?7l{what}\e[?7h");
        }
        catch (IOException)
        {
            // The terminal is gone. The repairs that this line announces must still run.
        }
    }

    public void Reported(DrillReport report)
    {
        Last = report;
        if (folder is not null)
            report.Save(folder);
        Doing("");
        foreach (var line in report.Scenarios is [.., var last] ? ResultTable.Lines(last) : [ResultTable.Head])
            table.WriteLine(line);
    }

    public void Conclude(DrillReport report)
    {
        Doing("");
        table.WriteLine();
        foreach (var line in report.Soak?.Lines() ?? [])
            table.WriteLine(line);
        var next = folder is null ? "For timelines, add --report DIR." : $"Timelines: {Path.Combine(folder, "report.html")}";
        table.WriteLine($"{report.Summary}. {next}");
    }

    public void Dispose() => Doing("");
}
