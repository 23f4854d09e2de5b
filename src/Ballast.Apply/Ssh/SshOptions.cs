namespace Ballast.Apply.Ssh;

/// <summary>How this machine's <c>ssh</c> is run, for all hosts.</summary>
public sealed record SshOptions
{
    public const string ConfigVariable = "BALLAST_SSH_CONFIG";

    /// <summary>Read instead of <c>~/.ssh/config</c>, as with <c>ssh -F</c>.</summary>
    public string? ConfigFile { get; init; } = Environment.GetEnvironmentVariable(ConfigVariable) is { Length: > 0 } file ? file : null;

    /// <summary>A host that leaves three of these unanswered is given up.</summary>
    public TimeSpan KeepAlive { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Unless the user's configuration has a <c>ConnectTimeout</c>.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(10);
}
