using System.Text;
using System.Text.RegularExpressions;
using Ballast.ComponentBase.Processes;

namespace Ballast.ComponentBase.Profiling;

/// <summary>The stacks of a process's threads. elfutils' <c>eu-stack</c> reads them from outside, so the process may hang.</summary>
/// <param name="Problem">Why stacks are missing; null if none is.</param>
public sealed partial record ThreadStacks(string Text, string? Problem)
{
    private const string TimedOut = "eu-stack did not end within 20 s";

    /// <summary>
    /// It stops one thread at a time with SIGSTOP, and waits for ever for one that waits for a dead disk. If it is killed then, that signal
    /// would stop the whole process later. SIGCONT takes it back.
    /// </summary>
    private static string Script => EmbeddedScript.Read(typeof(ThreadStacks), "thread-stacks.sh", new() { ["timed_out"] = TimedOut });

    /// <summary>A thread can have only one tracer.</summary>
    private static readonly Lock OneAtATime = new();

    /// <summary>It blocks, and needs no thread of the pool: those may all be stuck.</summary>
    /// <exception cref="IOException">The process has ended.</exception>
    public static ThreadStacks Of(int process)
    {
        var code = new CodeMap(process);
        var states = ProcessThreads.Of(process).ToDictionary(thread => thread, thread => ProcessThreads.Describe(process, thread));
        var (frames, problem) = Unwind(process);
        var text = new StringBuilder();
        foreach (var (thread, state) in states)
        {
            text.Append($"thread {thread} {state}\n");
            foreach (var (address, symbol) in frames.GetValueOrDefault(thread) ?? [])
                text.Append($"  0x{address:x12}  {code.MethodAt(address) ?? $"{code.NameOf(address)} {symbol}".TrimEnd()}\n");
            text.Append('\n');
        }
        if (code.OtherProgram is { } other)
            text.Append($"Methods are not named, because the process runs another program than this command: {other}\n");
        return new(text.ToString(), problem);
    }

    public override string ToString() => Problem is null ? Text : $"{Text}Stacks are missing: {Problem}\n";

    private static (Dictionary<int, List<(ulong Address, string Symbol)>> Frames, string? Problem) Unwind(int process)
    {
        Dictionary<int, List<(ulong, string)>> frames = [];
        if (InstalledPrograms.Find("eu-stack") is not { } program)
            return (frames, "eu-stack is not installed: run ballast install-packages elfutils");
        var lines = Run(new("sh", "-c", Script, program, $"{process}")).Split('\n');
        List<(ulong, string)> current = [];
        foreach (var match in lines.Select(line => ThreadOrFrame().Match(line)))
        {
            if (int.TryParse(match.Groups["thread"].Value, out var thread))
                frames[thread] = current = [];
            else if (match.Success)
                current.Add((CodeMap.Hex(match.Groups["address"].Value), match.Groups["symbol"].Value));
        }
        if (lines.Contains(TimedOut))
            return (frames, TimedOut);
        // It also complains of a thread that has just ended, and of a stack whose end it cannot find.
        if (frames.Values.Any(stack => stack.Count > 0))
            return (frames, null);
        return (frames, Array.Find(lines, line => line.Contains("eu-stack: ", StringComparison.Ordinal)) ?? "eu-stack has shown none");
    }

    private static string Run(ProcessSpec command)
    {
        lock (OneAtATime)
        {
            using var running = command.Start();
            return running.StandardOutput.ReadToEnd();
        }
    }

    [GeneratedRegex(@"^(TID (?<thread>\d+):|#\d+ +0x(?<address>[0-9a-f]+) *(?<symbol>.*))$", RegexOptions.ExplicitCapture)]
    private static partial Regex ThreadOrFrame();
}
