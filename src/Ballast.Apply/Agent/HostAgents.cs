using Ballast.Admin;
using Ballast.Admin.Pki;

namespace Ballast.Apply.Agent;

/// <summary>The agents of a cluster's hosts. Surveys, steps and revocations reach a host only through these.</summary>
public sealed class HostAgents
{
    private readonly Func<IEnumerable<IAgent>> _list;

    /// <param name="list">Is called each time, because a run adds and removes hosts.</param>
    internal HostAgents(Func<IEnumerable<IAgent>> list) => _list = list;

    internal IReadOnlyList<IAgent> All => [.. _list()];

    /// <summary>That of the control plane that acts for the cluster; null until one has answered.</summary>
    internal IAgent? Acting { get; set; }

    internal IAgent ControlPlane => Acting ?? throw new InvalidOperationException("no control plane has answered yet");

    /// <summary>False if only the API knows the other hosts.</summary>
    internal bool IsWholeCluster { get; init; } = true;

    /// <summary>
    /// Gives the path of an administrator's kubeconfig that works on this machine, for what no agent can do, such as Helm.
    /// </summary>
    internal Func<CancellationToken, Task<string>> KubeconfigAsync { get; init; } =
        _ => throw new InvalidOperationException("these hosts come without a kubeconfig");

    internal IAgent this[string host] => _list().First(agent => agent.Name == host);

    /// <returns>The answer, or why there is none.</returns>
    internal static async Task<(IAgent Host, T? Value, string? Problem)> TryAskAsync<T>(
        IAgent host,
        Request<T> request,
        CancellationToken cancel
    )
        where T : notnull
    {
        try
        {
            return (host, await host.AskAsync(request, cancel), null);
        }
        catch (Exception failure) when (failure is ClusterException or IOException or PkiException)
        {
            return (host, default, failure.Message);
        }
    }

    /// <returns>The answer of the first control plane that has one, or why the first had none.</returns>
    internal static async Task<(T? Value, string? Problem)> AskAnyAsync<T>(
        IEnumerable<IAgent> hosts,
        Request<T> request,
        CancellationToken cancel
    )
        where T : class
    {
        string? first = null;
        foreach (var host in hosts.Where(host => host.IsControlPlane))
        {
            var (_, value, problem) = await TryAskAsync(host, request, cancel);
            if (problem is null)
                return (value, null);
            first ??= problem;
        }
        return (null, first);
    }
}
