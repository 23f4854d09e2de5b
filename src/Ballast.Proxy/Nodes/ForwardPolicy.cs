using System.Net;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Nodes;

/// <summary>The values of <c>--forward-rules</c>.</summary>
internal enum ForwardRules
{
    /// <summary>Connections from pods and nodes, and to Services.</summary>
    Cluster,

    /// <summary>Also connections from anywhere to a pod.</summary>
    All,
    None,
}

/// <summary>
/// Lets the cluster's traffic through iptables' chain <c>FORWARD</c> while its policy is <c>DROP</c>, as Docker and ufw set it. Accepting a
/// packet in a table of our own would not help: every table must accept it.
/// </summary>
/// <remarks>The rules stay at the end, so they come before the policy only. What the administrator's rules drop stays dropped.</remarks>
internal sealed class ForwardPolicy(IPNetwork pods, ForwardChain chain, ProxyOptions options, ClusterNodes nodes, Repairs repairs)
{
    private readonly Func<int> _nodeChanges = nodes.CountChanges();
    private (int Changes, bool HasSynced)? _seenNodes;
    private uint? _seenGeneration;
    private List<string> _wanted = [];
    private List<string>? _written;

    public Task RunAsync(CancellationToken cancel) => repairs.WatchAsync($"the rules of {chain.Program}", LookAsync, cancel);

    /// <summary>Removes the rules, wherever there are any.</summary>
    /// <exception cref="KernelException">The kernel refuses.</exception>
    public static async Task RemoveAsync(NetworkTools tools, CancellationToken cancel)
    {
        foreach (var chain in IPFamily.Both.SelectMany(family => ForwardChain.Of(family, tools)).Where(chain => chain.Read().Rules > 0))
            await chain.ReplaceAsync([], cancel);
    }

    private async Task LookAsync(CancellationToken cancel)
    {
        var generation = chain.Generation();
        var known = (_nodeChanges(), nodes.HasSynced);
        if (generation is not null && generation == _seenGeneration && known == _seenNodes)
            return;
        var state = chain.Read();
        if (known != _seenNodes)
            _wanted = await WantedAsync(state, cancel);
        if (state.Drops && options is { PodRoutes: true, ForwardRules: not ForwardRules.None })
            await KeepAsync(state, cancel);
        else if (state.Rules > 0)
            await chain.ReplaceAsync([], cancel);
        _seenGeneration = generation;
        _seenNodes = known;
    }

    /// <summary>Until the API has named the nodes, only the rules of an earlier process know them.</summary>
    private async Task<List<string>> WantedAsync(ForwardChain.State state, CancellationToken cancel) =>
        !nodes.HasSynced && state.Rules > 1 && await chain.MatchesAsync(cancel) is [_, ..] earlier ? earlier : Matches();

    private async Task KeepAsync(ForwardChain.State state, CancellationToken cancel)
    {
        var isIntact = state.IsLast && (_written is null || state.Rules == _written.Count + 1);
        if (isIntact && _written?.SequenceEqual(_wanted) == true)
            return;
        await chain.ReplaceAsync(_wanted, cancel);
        _written = _wanted;
        if (!isIntact)
            repairs.Report("iptables", $"The policy of FORWARD is DROP in {chain.Program}: appended rules for the traffic of {pods}");
    }

    private List<string> Matches() =>
        [
            $"-s {pods}",
            $"-d {pods} -m conntrack --ctstate RELATED,ESTABLISHED",
            // A Service's endpoint need not be a pod. Only the first packet has the mark, and a connection is confirmed once that passed.
            $"-m mark --mark 0x{1u << options.MasqueradeBit:x}/0x{1u << options.MasqueradeBit:x}",
            "-m conntrack --ctstate DNAT --ctstatus CONFIRMED",
            .. options.ForwardRules == ForwardRules.All ? [$"-d {pods}"] : FromNodes(),
        ];

    private IEnumerable<string> FromNodes() =>
        nodes
            .AllAddresses()
            .Where(IPFamily.Of(pods.BaseAddress).Has)
            .Select(node => $"-s {node.InRule} -d {pods}")
            .Order(StringComparer.Ordinal);
}
