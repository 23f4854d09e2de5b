using Ballast.Admin;
using Ballast.Apply.Ssh;

namespace Ballast.Apply.Operations;

/// <summary>What one host has answered, or why it has not. The message of a failure names the host.</summary>
public sealed record HostAnswer<T>(SshHost Host, T? Value, Exception? Failure)
{
    public bool IsUnreachable => Failure is SshException { Failure: SshFailure.Unreachable };

    /// <summary>The failure in one line, with its hint; null if there is none.</summary>
    public string? Problem => Failure is ClusterException { Hint: { } hint } ? $"{Failure.Message}; try: {hint}" : Failure?.Message;
}

public static class HostAnswer
{
    public static async Task<HostAnswer<T>> OfAsync<T>(
        SshHost host,
        Func<SshHost, CancellationToken, Task<T>> work,
        CancellationToken cancel
    )
    {
        try
        {
            return new(host, await work(host, cancel), null);
        }
        catch (Exception failure) when (failure is IOException or ClusterException)
        {
            return new(host, default, failure);
        }
    }

    /// <summary>One error for all hosts that have failed, with a line for each.</summary>
    public static ClusterException Failure<T>(string what, IEnumerable<HostAnswer<T>> answers)
    {
        var failed = answers.Where(answer => answer.Failure is not null).ToList();
        var code = failed.Select(answer => (answer.Failure as ClusterException)?.ExitCode ?? 1).DefaultIfEmpty(1).Min();
        return new($"{what}:{string.Concat(failed.Select(answer => $"\n  {answer.Problem}"))}", code);
    }
}
