using Ballast.Admin;
using Ballast.Admin.Status;
using Ballast.Client;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Monitoring.Doctor;

/// <param name="Node">A control-plane or etcd node.</param>
/// <param name="Answers">Whether an API server reaches its kubelet; null if doctor may not ask.</param>
internal sealed record KubeletAnswer(V1Node Node, bool? Answers);

/// <summary>A host that dies leaves its Node and its pods Ready for about 50 s. This finds it sooner, through the API alone.</summary>
internal static class LostHosts
{
    public static Task<KubeletAnswer[]> AskKubeletsAsync(
        ApiClient api,
        IEnumerable<V1Node> nodes,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        return Task.WhenAll(nodes.Where(n => (n.IsControlPlane || n.IsEtcd) && n.IsUp).Select(AskAsync));

        async Task<KubeletAnswer> AskAsync(V1Node node)
        {
            var path = $"api/v1/nodes/{Uri.EscapeDataString(node.Name())}/proxy/healthz";
            try
            {
                (await Probe.RunAsync(token => api.GetRawAsync(path, token), time, cancel)).Dispose();
                return new(node, true);
            }
            catch (Exception e) when (e.IsApiFailure)
            {
                return new(node, e is TimeoutException || (e is HttpOperationException answer && answer.Code > 500) ? false : null);
            }
        }
    }

    /// <summary>The names of the hosts that show no sign of life.</summary>
    public static HashSet<string> Among(KubeletAnswer[] kubelets, ServerFacts[] servers, IList<V1Lease> heartbeats, DateTimeOffset now)
    {
        // If none answers, the way to the kubelets is at fault.
        var canAsk = kubelets.Any(k => k.Answers == true);
        return
        [
            .. from kubelet in kubelets
            let isOverdue = heartbeats.Any(l => l.Name() == kubelet.Node.Name() && NodeProblems.IsOverdue(l, now.UtcDateTime))
            let alive = (canAsk ? kubelet.Answers : null) ?? !isOverdue
            where !alive && !servers.Any(s => s.Identity.OrNull is not null && Has(kubelet.Node, s.Url.DnsSafeHost))
            select kubelet.Node.Name(),
        ];
    }

    /// <summary>The names of the hosts whose API server was asked directly, and did not answer.</summary>
    public static HashSet<string> WithUnavailableApiServer(IEnumerable<V1Node> nodes, ServerFacts[] servers)
    {
        // If none answers, this host may be the one that is cut off, or all are only slow.
        if (servers.All(server => server.Identity.OrNull is null))
            return [];
        var addresses = servers.Where(server => server.Identity.OrNull is null).Select(server => server.Url.DnsSafeHost).ToList();
        return [.. nodes.Where(node => addresses.Exists(address => Has(node, address))).Select(node => node.Name())];
    }

    private static bool Has(V1Node node, string address) => node.Status?.Addresses?.Any(a => a.Address == address) == true;
}
