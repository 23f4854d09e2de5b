using System.Globalization;
using Ballast.ComponentBase.Waiting;

namespace Ballast.ComponentBase.Linux;

/// <summary>The runtime's thread that optimizes hot methods. It is busiest just when a restarted server's clients all come back.</summary>
public static class TieredCompilation
{
    private const string ThreadName = ".NET Tiered Com\n";

    // A tenth of a request's weight. With less it would hold the runtime's locks for too long.
    private const int Nicer = 10;

    /// <summary>
    /// For so long, that thread gives way to the others. Without CAP_SYS_NICE it stays so until it ends, which it does when it is idle.
    /// </summary>
    public static async Task GiveWayAsync(TimeSpan duration, TimeProvider time, CancellationToken stop)
    {
        var usual = Libc.GetPriority(which: 0, Environment.ProcessId);
        var poll = new Poll(TimeSpan.FromSeconds(1), duration, time);
        do Renice(usual + Nicer);
        while (await poll.NextAsync(stop));
        Renice(usual);
    }

    private static void Renice(int nice)
    {
        foreach (var folder in Directory.GetDirectories("/proc/self/task").Where(IsCompiler))
            _ = Libc.SetPriority(which: 0, int.Parse(Path.GetFileName(folder), CultureInfo.InvariantCulture), nice);
    }

    private static bool IsCompiler(string thread)
    {
        try
        {
            return File.ReadAllText(Path.Combine(thread, "comm")) == ThreadName;
        }
        catch (IOException)
        {
            return false; // It has ended.
        }
    }
}
