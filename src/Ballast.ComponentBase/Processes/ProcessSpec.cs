namespace Ballast.ComponentBase.Processes;

/// <summary>A program to run, for <see cref="ProcessRunner"/>. No shell reads the arguments.</summary>
public sealed record ProcessSpec(string Program, params IReadOnlyList<string> Arguments)
{
    /// <summary>After this it is killed, with its children.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Its standard input, which is closed afterwards.</summary>
    public string Input { get; init; } = "";

    public string WorkingDirectory { get; init; } = "";

    /// <summary>Changes the variables that it inherits.</summary>
    public Action<IDictionary<string, string?>>? Environment { get; init; }

    /// <summary>If false it writes to this process's output, and may leave children behind that go on doing so.</summary>
    public bool CapturesOutput { get; init; } = true;

    /// <summary>It shares this process's standard input and error, so that it can ask the user.</summary>
    public bool IsInteractive { get; init; }
}
