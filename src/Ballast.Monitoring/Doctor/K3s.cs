using System.Net;
using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Monitoring.Doctor;

/// <summary>k3s has no static pods. It runs the control plane in one process, whose arguments are an annotation of the node.</summary>
internal static class K3s
{
    private const string NodeArguments = "k3s.io/node-args";

    public static bool IsServer(V1Node node) => node.IsControlPlane && node.GetAnnotation(NodeArguments) is not null;

    public static IEnumerable<Instance> InstancesOn(V1Node node)
    {
        if (node.GetAnnotation(NodeArguments) is not { } json)
            yield break;
        var arguments = JsonCodec.Default.Deserialize<string[]>(json) ?? [];
        // The etcd leader checks every member and keeps this condition current.
        var votes = node.Status?.Conditions?.Any(c => c is { Type: "EtcdIsVoter", Status: "False" }) != true;
        if (node.IsEtcd)
            yield return Embedded(Instance.Etcd, [.. EtcdFlags(node, IsSet("etcd-expose-metrics"))]) with
            {
                Ready = votes,
            };
        if (!node.IsControlPlane)
            yield break;
        yield return Embedded(
            Instance.ApiServer,
            IsSet("secrets-encryption") ? ["--encryption-provider-config=encryption-config.json"] : []
        );
        foreach (var component in Instance.Elected)
            yield return Embedded(component, []);

        bool IsSet(string option) => Instance.Values(arguments, option).LastOrDefault() == "true";

        Instance Embedded(string component, string[] implied) =>
            new(
                component,
                node.Name(),
                [.. implied, .. Instance.Values(arguments, $"{component}-arg").Select(flag => "--" + flag.TrimStart('-'))],
                null,
                node.IsUp
            );
    }

    /// <summary>What k3s sets for its embedded etcd, apart from listeners on loopback.</summary>
    private static IEnumerable<string> EtcdFlags(V1Node node, bool exposesMetrics)
    {
        yield return "--client-cert-auth=true";
        yield return "--peer-client-cert-auth=true";
        if (!IPAddress.TryParse(node.GetAnnotation("etcd.k3s.cattle.io/node-address"), out var address))
            yield break;
        yield return $"--listen-client-urls=https://{new IPEndPoint(address, 2379)}";
        yield return $"--listen-peer-urls=https://{new IPEndPoint(address, 2380)}";
        if (exposesMetrics)
            yield return $"--listen-metrics-urls=http://{new IPEndPoint(address, 2381)}";
    }

    public static async Task<List<DateTimeOffset>> SnapshotsAsync(ApiClient api, CancellationToken cancel) =>
        [
            .. from file in (await api.GetAsync<ResourceList<JsonObject>>("apis/k3s.cattle.io/v1/etcdsnapshotfiles", cancel)).Items
            let taken = (DateTimeOffset?)file["status"]?["creationTime"]
            where taken is not null && (bool?)file["status"]?["readyToUse"] == true
            select taken.GetValueOrDefault(),
        ];
}
