namespace Ballast.Admin;

/// <summary>A user error or precondition that blocks a cluster operation: a one-sentence message and an exit code.</summary>
public sealed class ClusterException(string message, int exitCode = 1, Exception? cause = null) : Exception(message, cause)
{
    public int ExitCode { get; } = exitCode;

    /// <summary>What to try next; null if the message says it.</summary>
    public string? Hint { get; init; }
}
