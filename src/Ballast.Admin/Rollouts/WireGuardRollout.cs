using System.Text.Json.Nodes;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.ComponentBase.PodEncryption;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Admin.Rollouts;

/// <summary>Takes the cluster through each <see cref="WireGuardStage"/>. A run that was cut short can be resumed in either direction.</summary>
public sealed class WireGuardRollout(ApiClient api, ISteps steps, TimeProvider time)
{
    private const int MostNodes = 5;

    private static readonly TimeSpan PollEvery = TimeSpan.FromSeconds(1);

    /// <summary>For each stage. WireGuard repeats a handshake every 5 s.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    /// <exception cref="ClusterException">Names the nodes that have not followed.</exception>
    public async Task TurnOnAsync(CancellationToken cancel)
    {
        await DnsService.AllowNodesAsync(api, cancel);
        var map = await ClusterObjects.FindMapAsync(api, cancel);
        var first = ClusterObjects.ConfigurationIn(map).WireGuard
            ?? await LostSettings.WireGuardAsync(api, map, cancel)
            ?? WireGuardStage.Off;
        for (var stage = first == WireGuardStage.Off ? WireGuardStage.Accept : first; stage <= WireGuardStage.Require; stage++)
        {
            if (await EnterAsync(stage, (_, status) => status == new WireGuardStatus(stage), cancel) is not { } problem)
                continue;
            if (stage > WireGuardStage.Accept)
                throw new ClusterException($"WireGuard is only partly turned on: {problem}");
            // No traffic has moved yet.
            await StoreAsync(WireGuardStage.Off, cancel);
            throw new ClusterException($"WireGuard cannot be turned on, so pod traffic stays as it was: {problem}");
        }
    }

    /// <summary>This is also the way out if WireGuard does not work, so no node can hold it up for long.</summary>
    public async Task TurnOffAsync(CancellationToken cancel)
    {
        string? problem = null;
        // If the key is lost, only the nodes' word says that they encrypt. That must not make any other begin to.
        var first = (await ClusterObjects.ConfigurationAsync(api, cancel)).WireGuard ?? WireGuardStage.Off;
        for (var stage = first; stage >= WireGuardStage.Off; stage--)
            problem = await EnterAsync(stage, (node, status) => !node.IsReady || status.Stage <= stage, cancel);
        if (problem is not null)
            steps.Warn($"until it follows, a node's pods may be cut off from the others: {problem}");
    }

    /// <summary>Takes these nodes from their peers. One that still has a valid certificate publishes its key again at once.</summary>
    public static async Task WithdrawKeysAsync(ApiClient api, IEnumerable<V1Node> nodes, CancellationToken cancel)
    {
        const string Patch = $$"""{"metadata": {"annotations": {"{{WireGuardApi.PublicKeyAnnotation}}": null} } }""";
        foreach (var node in nodes)
            await Retry.IdempotentAsync(() => api.Resources<V1Node>().MergePatchAsync(null, node.Name(), Patch, cancel, "status"), cancel);
    }

    private Task StoreAsync(WireGuardStage stage, CancellationToken cancel)
    {
        var patch = new JsonObject { ["data"] = new JsonObject { [WireGuardApi.StageKey] = $"{stage}" } };
        return Retry.IdempotentAsync(
            () =>
                api.Resources<V1ConfigMap>().MergePatchAsync("kube-system", ClusterObjects.ConfigurationName, patch.ToJsonString(), cancel),
            cancel
        );
    }

    /// <returns>Null once all nodes have followed, or else why some have not.</returns>
    private async Task<string?> EnterAsync(WireGuardStage stage, Func<V1Node, WireGuardStatus, bool> hasFollowed, CancellationToken cancel)
    {
        await StoreAsync(stage, cancel);
        var poll = new Poll(PollEvery, Timeout, time);
        while (true)
        {
            var late = (await api.Resources<V1Node>().ListAsync(ListScope.All, cancel))
                .Items.Where(node => !hasFollowed(node, StatusOf(node)))
                .ToList();
            if (late is [])
                return null;
            if (!await poll.NextAsync(cancel))
                return Explain(late, stage);
        }
    }

    private static WireGuardStatus StatusOf(V1Node node) => WireGuardStatus.Parse(node.GetAnnotation(WireGuardApi.StatusAnnotation));

    /// <summary>If one node cannot take part, all others lack a handshake with it, and that is no news.</summary>
    private static string Explain(List<V1Node> late, WireGuardStage stage)
    {
        var unable = late.FindAll(node => !Why(node).StartsWith(WireGuardStatus.NoHandshake, StringComparison.Ordinal));
        var named = unable is [] ? late : unable;
        return string.Join("; ", named.Take(MostNodes).Select(node => $"{node.Name()}: {Why(node)}"))
            + (named.Count > MostNodes ? $"; and {named.Count - MostNodes} more" : "")
            + (unable is [] ? $". Allow UDP port {WireGuardApi.Port} between the nodes" : "");

        string Why(V1Node node) =>
            StatusOf(node) is { Problem: { } problem } status && status.Stage == stage
                ? string.Concat(problem.Take(600).Where(c => !char.IsControl(c)))
                : "its kube-proxy does not run, does not reach the API, or is older than 0.12.0";
    }
}
