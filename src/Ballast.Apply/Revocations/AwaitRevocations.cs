using System.Collections.Concurrent;
using System.Net;
using Ballast.Admin.HostSets;
using Ballast.Admin.Manifests;
using Ballast.Admin.Rollouts;
using Ballast.Apply.Agent;
using Ballast.Client;
using Ballast.ComponentBase.PodEncryption;
using Ballast.ComponentBase.Revocations;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Apply.Revocations;

/// <summary>Asks each API server and kubelet whether it has these. The answer has a sentence for each that has not.</summary>
/// <param name="Users">Whose they are. A node whose own are revoked may be lost or stolen, and is not asked.</param>
internal sealed record AwaitRevocations(string[] Ids, string[] Users) : Request<string[]>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    internal override bool WaitsForOthers => false;

    protected override async Task<string[]> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var nodes = await api.Resources<V1Node>().ListCachedAsync(ListScope.All, cancel);
        var ids = Ids.ToHashSet();
        // A server may have revoked a descendant by itself, with its own clock.
        var since = AddRevocations
            .FolderOf(agent)
            .Read()
            .Entries.Where(entry => ids.Contains(entry.Id))
            .Min(entry => entry.Time)
            .AddHours(-1);
        var path = $"{RevocationApi.Revocations[1..]}?{RevocationApi.Since}={since.ToUnixTimeSeconds()}";
        ConcurrentBag<string> problems = [];
        var options = new ParallelOptions { MaxDegreeOfParallelism = 32, CancellationToken = cancel };
        var serving = await api.Resources<V1EndpointSlice>().ListCachedAsync(ListScope.One("default", "kubernetes"), cancel);
        await Task.WhenAll([
            .. ApiServerAddresses
                .Of(nodes, serving.FirstOrDefault(), problems.Add)
                .Select(server => OfServerAsync(server.Key, server.Value)),
            Parallel.ForEachAsync(nodes, options, async (node, _) => await OfKubeletAsync(node)),
        ]);
        // Only now, or such a node could publish its key again.
        if (nodes.Any(node => node.GetAnnotation(WireGuardApi.PublicKeyAnnotation) is not null))
            await WireGuardRollout.WithdrawKeysAsync(
                api,
                nodes.Where(node => Users.Contains(RevocationTarget.NodePrefix + node.Name())),
                cancel
            );
        return [.. problems.Order(StringComparer.Ordinal)];

        Task OfKubeletAsync(V1Node node) =>
            Users.SequenceEqual([RevocationTarget.NodePrefix + node.Name()])
                ? Task.CompletedTask
                : AskAsync($"the kubelet of {node.Name()}", api, $"api/v1/nodes/{node.Name()}/proxy/{path}");

        async Task OfServerAsync(IPAddress address, string host)
        {
            using var server = ClientFactory.CreateDirect(agent.AdminKubeconfig, new(address, ApiServerPort.On(agent.Paths)), "ballast");
            await AskAsync($"the API server of {host}", server, path);
        }

        async Task AskAsync(string who, ApiClient client, string url)
        {
            if (await ProblemAsync(client, url, agent.Time, cancel) is { } problem)
                problems.Add($"{who} {problem}");
        }
    }

    private async Task<string?> ProblemAsync(ApiClient client, string url, TimeProvider time, CancellationToken cancel)
    {
        const string Later = "it catches up as soon as it reaches the cluster";
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(Timeout);
        var poll = new Poll(TimeSpan.FromMilliseconds(200), Timeout, time);
        var problem = $"does not answer; {Later}";
        do
        {
            try
            {
                if (await client.FindAsync<Revocation[]>(url, deadline.Token) is not { } enforced)
                    return "still accepts them: it is older than 0.11.0, or upstream's";
                if (!Ids.Except(enforced.Select(entry => entry.Id)).Any())
                    return null;
                problem = $"still accepts them; {Later}";
            }
            catch (Exception unavailable) when (unavailable.IsApiFailure || unavailable is System.Text.Json.JsonException)
            {
                problem = $"does not answer ({unavailable.ApiMessage}); {Later}";
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                break;
            }
        } while (await poll.NextAsync(cancel));
        return problem;
    }
}
