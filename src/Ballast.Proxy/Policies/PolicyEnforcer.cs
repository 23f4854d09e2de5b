using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Supervision;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Nodes;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Policies;

/// <summary>Keeps the kernel's policy rules in step with the API. Pods and namespaces are not watched until there is a policy.</summary>
internal sealed class PolicyEnforcer
{
    private static readonly TimeSpan AccessCheckInterval = TimeSpan.FromSeconds(2);

    private readonly string _node;
    private readonly ApiClient _client;
    private readonly TimeProvider _time;
    private readonly SharedInformerFactory _informers;
    private readonly Informer<V1NetworkPolicy> _policies;
    private readonly ClusterNodes _nodes;
    private readonly NftTable _table;
    private readonly SyncLoop _loop;
    private readonly ILogger _log;
    private volatile bool _isForbidden;
    private bool _watchesPods;
    private HashSet<ObjectKey> _tooLarge = [];

    public PolicyEnforcer(
        ProxyOptions options,
        ApiClient client,
        SharedInformerFactory informers,
        ClusterNodes nodes,
        NetworkTools tools,
        Repairs repairs,
        ComponentContext context
    )
    {
        _node = options.NodeName;
        _informers = informers;
        _nodes = nodes;
        _log = context.Logs.CreateLogger<PolicyEnforcer>();
        _client = client;
        _time = context.Time;
        _table = new(PolicyRules.Table, tools, repairs);
        _loop = new("network policies", TimeSpan.FromMilliseconds(50), options.SyncPeriod, context);
        _policies = informers.For<V1NetworkPolicy>();
        _policies.AddHandler(changed: _ => _loop.Request());
        nodes.OnChange(_loop.Request);
    }

    /// <summary>Pods may start: the kernel has the policies, or the administrator does not let this node enforce any.</summary>
    public bool IsReady => _loop.Age is not null || _isForbidden;

    /// <inheritdoc cref="SyncLoop.Failure"/>
    public string? Failure => _loop.Failure;

    public async Task RunAsync(CancellationToken cancel)
    {
        await _nodes.WaitForSyncAsync(cancel);
        var listed = _policies.WaitForSyncAsync(cancel);
        while (!_isForbidden && await Task.WhenAny(listed, Task.Delay(AccessCheckInterval, _time, cancel)) != listed)
            _isForbidden = await IsForbiddenAsync(cancel);
        await listed;
        await Supervisor.RunAsync(
            [stop => _loop.RunAsync((_, token) => SyncAsync(token), stop), stop => _table.WatchAsync(_loop.Request, stop)],
            cancel
        );
    }

    private async Task<bool> IsForbiddenAsync(CancellationToken cancel)
    {
        try
        {
            await _client.Resources<V1NetworkPolicy>().ListCachedAsync(new("kube-system"), cancel);
            return false;
        }
        catch (HttpOperationException refusal) when (refusal.IsForbidden)
        {
            _log.LogWarning("Network policies are not enforced: {Message}", refusal.ApiMessage);
            return true;
        }
        catch (Exception failure) when (!cancel.IsCancellationRequested)
        {
            _log.LogInformation("Still waiting for the network policies: {Message}", failure.ApiMessage);
            return false;
        }
    }

    private async Task SyncAsync(CancellationToken cancel)
    {
        var policies = _policies.Store.List();
        _table.Declare(this, policies.Count == 0 ? [] : Rules(policies, await PodsAsync(cancel)));
        await ProxyMetrics.CountFailureAsync(_table.CommitAsync(cancel));
    }

    private List<NftObject> Rules(IReadOnlyList<V1NetworkPolicy> policies, PolicyPods pods)
    {
        var ranges = ClusterNodes.PodRangesOf(_nodes.Own).ToList();
        List<PolicyRules> parts =
        [
            .. from direction in Direction.Both from ip in IPFamily.Both select new PolicyRules(direction, ip, pods, ranges),
        ];
        var objects = parts.SelectMany(part => part.Of(policies)).ToList();
        var tooLarge = parts.SelectMany(part => part.TooLarge).ToHashSet();
        foreach (var policy in tooLarge.Except(_tooLarge))
            _log.LogWarning(
                "NetworkPolicy {Policy} is cut short: its namespace exceeds {Entries} rules, peers and ports, or {Members} addresses",
                policy,
                PolicyRules.MostEntries,
                PolicyRules.MostMembers
            );
        _tooLarge = tooLarge;
        return objects;
    }

    private async Task<PolicyPods> PodsAsync(CancellationToken cancel)
    {
        var pods = _informers.For<V1Pod>();
        var namespaces = _informers.For<V1Namespace>();
        if (!_watchesPods)
        {
            _watchesPods = true;
            pods.AddHandler(_ => _loop.Request(), PodUpdated, _ => _loop.Request());
            namespaces.AddHandler(changed: _ => _loop.Request());
            _informers.Start(cancel);
            await Task.WhenAll(pods.WaitForSyncAsync(cancel), namespaces.WaitForSyncAsync(cancel));
        }
        return new(pods.Store.List(), namespaces.Store.List(), _node);
    }

    private void PodUpdated(V1Pod was, V1Pod now)
    {
        if (PolicyPods.Differ(was, now))
            _loop.Request();
    }
}
