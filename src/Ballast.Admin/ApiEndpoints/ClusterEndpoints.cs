using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.Admin.Configuration;
using Ballast.Admin.Setup;
using Ballast.Admin.Tokens;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.ApiEndpoints;

/// <summary>The endpoints as the API has them: in the cluster's configuration, in <c>cluster-info</c>, and in users' objects.</summary>
public sealed class ClusterEndpoints(ApiClient api)
{
    private const string KubeSystem = "kube-system";

    /// <summary>The configuration is written last, so a run that is killed leaves a difference for the next.</summary>
    public async Task StoreAsync(ApiEndpoint endpoint, IReadOnlyList<ApiEndpoint> additional, CancellationToken cancel)
    {
        var cluster = (await ClusterObjects.ConfigurationAsync(api, cancel)).WithEndpoint(endpoint) with
        {
            AdditionalEndpoints = additional,
        };
        var maps = api.Resources<V1ConfigMap>();
        if (await maps.FindAsync(ClusterInfo.Namespace, ClusterInfo.Name, cancel) is { } map)
        {
            var info = ClusterInfo.Parse(map.Data[ClusterInfo.ContentKey]) with { Server = cluster.Server };
            // A patch, because the bootstrap signer writes here too.
            var patch = new JsonObject { ["data"] = new JsonObject { [ClusterInfo.ContentKey] = info.Render() } };
            await Retry.IdempotentAsync(
                () => maps.MergePatchAsync(ClusterInfo.Namespace, ClusterInfo.Name, patch.ToJsonString(), cancel),
                cancel
            );
        }
        await ClusterObjects.ChangeConfigurationAsync(api, cluster, cancel);
    }

    /// <summary>
    /// The objects that name one of these hosts. CNI plugins and other replacements of kube-proxy are told the endpoint in a DaemonSet's
    /// or Deployment's variables, or in a ConfigMap of kube-system.
    /// </summary>
    public async Task<IReadOnlyList<string>> MentionsAsync(IReadOnlyList<string> hosts, CancellationToken cancel)
    {
        if (hosts.Count == 0)
            return [];
        var host = new Regex($@"(?<![\w.-])({string.Join('|', hosts.Select(Regex.Escape))})(?![\w-]|\.\w)", RegexOptions.IgnoreCase);
        var maps = await api.Resources<V1ConfigMap>().ListAsync(new(KubeSystem), cancel);
        var daemons = await api.Resources<V1DaemonSet>().ListAsync(ListScope.All, cancel);
        var deployments = await api.Resources<V1Deployment>().ListAsync(ListScope.All, cancel);
        return
        [
            .. maps
                .Items.Where(map => map.Name() != ClusterObjects.ConfigurationName && map.Data?.Values.Any(host.IsMatch) == true)
                .Select(map => $"ConfigMap {KubeSystem}/{map.Name()}"),
            .. daemons.Items.Where(set => Names(set.Spec.Template)).Select(set => $"DaemonSet {set.Namespace()}/{set.Name()}"),
            .. deployments.Items.Where(set => Names(set.Spec.Template)).Select(set => $"Deployment {set.Namespace()}/{set.Name()}"),
        ];

        bool Names(V1PodTemplateSpec pod) =>
            pod
                .Spec.Containers.Concat(pod.Spec.InitContainers ?? [])
                .SelectMany(c => (c.Env ?? []).Select(variable => variable.Value ?? "").Concat(c.Args ?? []).Concat(c.Command ?? []))
                .Any(host.IsMatch);
    }
}
