using System.Collections.Concurrent;
using System.Net;
using System.Security.Authentication;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Client;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Admin.Certificates;

/// <summary>Tries what an API server with <c>--kubelet-certificate-authority</c> does before <c>logs</c> and <c>exec</c>.</summary>
public sealed class KubeletVerification(ApiClient api, string authority, TimeProvider time)
{
    private const int DefaultPort = 10250;
    private static readonly TimeSpan UntilSigned = TimeSpan.FromSeconds(60);

    /// <summary>Null unless the API servers verify kubelets at their internal addresses. They may be told to use names instead.</summary>
    public static KubeletVerification? Of(ClusterConfiguration cluster, HostPaths paths, ApiClient api, TimeProvider time) =>
        cluster.KubeletAuthorityOn(paths) is { } file
        && cluster.ApiServerArguments.FirstOrDefault(flag => flag.Key == "kubelet-preferred-address-types").Value?.Split(',')[0]
            is null
                or "InternalIP"
            ? new(api, file, time)
            : null;

    /// <summary>The nodes whose certificates are refused. One that does not answer is not among them.</summary>
    /// <exception cref="ClusterException">The CA's file is missing.</exception>
    public async Task<IReadOnlyList<string>> RefusedAsync(CancellationToken cancel) => [.. (await TryAllAsync(cancel))[Outcome.Refused]];

    /// <summary>Warns of the kubelets that cannot be tried: a dead node must not block a change.</summary>
    /// <param name="consequence">What it means if some are still refused after a minute.</param>
    /// <exception cref="ClusterException">Some are.</exception>
    public async Task RequireAsync(string consequence, ISteps steps, CancellationToken cancel)
    {
        ILookup<Outcome, string> nodes = null!;
        var poll = new Poll(TimeSpan.FromSeconds(2), UntilSigned, time);
        if (!await poll.UntilAsync(async () => !(nodes = await TryAllAsync(cancel)).Contains(Outcome.Refused), cancel))
            throw new ClusterException($"{authority} does not verify the kubelets of {Names(Outcome.Refused)}, so {consequence}")
            {
                Hint =
                    "set serverTLSBootstrap: true in the cluster file's KubeletConfiguration. With a new release, apply that without "
                    + "kubelet-certificate-authority first. If the kubelets have the setting, see: kubectl describe csr",
            };
        if (nodes.Contains(Outcome.Unreached))
            steps.Warn($"the kubelets of {Names(Outcome.Unreached)} are not ready or do not answer, so they were not verified");

        string Names(Outcome outcome) => string.Join(", ", nodes[outcome]);
    }

    private async Task<ILookup<Outcome, string>> TryAllAsync(CancellationToken cancel)
    {
        if (!File.Exists(authority))
            throw new ClusterException($"kubelet-certificate-authority names {authority}, which this host does not have");
        using var http = new HttpTransport { Trust = ServerTrust.OfFile(authority) }.CreateClient(TimeSpan.FromSeconds(10));
        ConcurrentBag<(string Name, Outcome Outcome)> tried = [];
        await Parallel.ForEachAsync(
            (await api.Resources<V1Node>().ListAsync(ListScope.All, cancel)).Items,
            new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = cancel },
            async (node, token) => tried.Add((node.Name(), node.IsReady ? await TryAsync(node, http, token) : Outcome.Unreached))
        );
        return tried.OrderBy(node => node.Name, StringComparer.Ordinal).ToLookup(node => node.Outcome, node => node.Name);
    }

    private static async Task<Outcome> TryAsync(V1Node node, HttpClient http, CancellationToken cancel)
    {
        var port = node.Status.DaemonEndpoints?.KubeletEndpoint?.Port is > 0 and var own ? own : DefaultPort;
        if (
            !IPAddress.TryParse(node.Status.Addresses?.FirstOrDefault(a => a.Type == "InternalIP")?.Address, out var address)
            || port > ushort.MaxValue
        )
            return Outcome.Unreached;
        try
        {
            using var answer = await http.GetAsync(
                new Uri($"https://{address.WithPort(port)}/healthz"),
                HttpCompletionOption.ResponseHeadersRead,
                cancel
            );
            return Outcome.Verified;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            return failure.InnerException is AuthenticationException ? Outcome.Refused : Outcome.Unreached;
        }
    }

    private enum Outcome
    {
        Verified,
        Refused,
        Unreached,
    }
}
