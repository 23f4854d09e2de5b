using Ballast.Admin.Manifests;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.ComponentBase.ServiceAccounts;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Admin.Rotations.Keys;

/// <summary>The pods and Secrets that hold tokens of service accounts.</summary>
internal sealed class TokenHolders(ApiClient api)
{
    private static readonly Version FirstToRenew = new(0, 11);

    /// <summary>What the operator should know before the key is replaced.</summary>
    public async Task<IReadOnlyList<string>> DescribeAsync(CancellationToken cancel)
    {
        var secrets = (
            await api.Resources<V1Secret>().ListAsync(new(FieldSelector: "type=kubernetes.io/service-account-token"), cancel)
        ).Items.ToLookup(secret => secret.Immutable == true, secret => $"{secret.Namespace()}/{secret.Name()}");
        var nodes = (await api.Resources<V1Node>().ListAsync(ListScope.All, cancel)).Items;
        return
        [
            .. Sentence("These Secrets get new tokens, and copies of the old ones stop working at once", secrets[false]),
            .. Sentence("These Secrets are immutable, so you must create them again", secrets[true]),
            .. Sentence(
                "These nodes are not Ready, and their pods get new tokens when they are back",
                nodes.Where(n => !n.IsReady).Select(n => n.Name())
            ),
            .. Sentence(
                "These nodes have an older kubelet or upstream's, so their pods may hold up the last stage",
                await NodesThatCannotRenewAsync(cancel)
            ),
        ];

        static string[] Sentence(string text, IEnumerable<string> names) => names.Any() ? [$"{text}: {string.Join(", ", names)}."] : [];
    }

    /// <summary>Tells the kubelets to get new tokens. Every API server must sign with the new key by now.</summary>
    /// <returns>Why some pods may keep their old ones.</returns>
    public async Task<List<string>> RefreshAsync(string id, CancellationToken cancel)
    {
        var client = api.Resources<V1Pod>();
        var pods = (await client.ListAsync(ListScope.All, cancel)).Items.Where(HasToken).ToList();
        var patch = $$$"""{"metadata":{"annotations":{"{{{TokenKey.PodAnnotation}}}":"{{{id}}}"} } }""";
        List<(string Pod, string Why)> refusals = [];
        foreach (var pod in pods.Where(pod => pod.GetAnnotation(TokenKey.PodAnnotation) != id))
        {
            try
            {
                await client.MergePatchAsync(pod.Namespace(), pod.Name(), patch, cancel);
            }
            catch (HttpOperationException refused)
            {
                if (!refused.IsNotFound)
                    refusals.Add(($"{pod.Namespace()}/{pod.Name()}", refused.ApiMessage));
            }
        }
        List<string> obstacles = [];
        if (refusals.Count > 0)
            obstacles.Add($"{NodeProblems.Some([.. refusals.Select(r => r.Pod)])} cannot be annotated: {refusals[0].Why}");
        if ((await NodesThatCannotRenewAsync(cancel)).Intersect(pods.Select(pod => pod.Spec.NodeName)).ToList() is [_, ..] unable)
            obstacles.Add($"the kubelet of {NodeProblems.Some(unable)} is too old to renew tokens on request, or is not Ballast's");
        return obstacles;
    }

    private static bool HasToken(V1Pod pod) =>
        pod is { Spec.NodeName.Length: > 0 }
        && pod.Status?.Phase is not ("Succeeded" or "Failed")
        && (pod.Spec.Volumes ?? []).SelectMany(volume => volume.Projected?.Sources ?? []).Any(s => s.ServiceAccountToken is not null);

    /// <summary>A Node does not name its build of Ballast, but the static pods that are upgraded with its kubelet do.</summary>
    private async Task<IEnumerable<string>> NodesThatCannotRenewAsync(CancellationToken cancel)
    {
        var current =
            from pod in (await api.Resources<V1Pod>().ListAsync(new("kube-system"), cancel)).Items
            where pod.Spec.Containers[0].Image.StartsWith("ballast/", StringComparison.Ordinal)
            where
                Version.TryParse(ManifestDifference.VersionOf(pod).TrimStart('v').Split('-', '+', '_')[0], out var build)
                && build >= FirstToRenew
            select pod.Spec.NodeName;
        return (await api.Resources<V1Node>().ListAsync(ListScope.All, cancel)).Items.Select(node => node.Name()).Except(current);
    }
}
