using System.Text.Json.Nodes;
using Ballast.Admin.Configuration;
using Ballast.Client;
using Ballast.Client.Fencing;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Admin.Setup;

/// <summary>
/// Gives a Node the labels and taints of its host in the cluster's file. Annotations record which came from there, so that they go when
/// they leave the file, and those of others stay.
/// </summary>
public static class NodeMarks
{
    private const string LabelsAnnotation = "cluster-file.ballast.dev/labels";
    private const string TaintsAnnotation = "cluster-file.ballast.dev/taints";

    /// <summary>What <see cref="ApplyAsync"/> would do: <c>label disk=ssd</c>, <c>taint gpu:NoSchedule-</c>.</summary>
    public static IReadOnlyList<string> Changes(V1Node node, ClusterFileHost host)
    {
        var (have, want) = (node.Spec?.Taints ?? [], WantedTaints(node, host));
        return
        [
            .. LabelChanges(node, host).Select(label => $"label {label.Key}{(label.Value is null ? "-" : $"={label.Value}")}"),
            .. want.Select(ClusterFileHost.TextOf).Except(have.Select(ClusterFileHost.TextOf)).Select(taint => $"taint {taint}"),
            .. have.Select(KeyOf).Except(want.Select(KeyOf)).Select(taint => $"taint {taint}-"),
        ];
    }

    /// <returns>What was changed.</returns>
    public static async Task<IReadOnlyList<string>> ApplyAsync(ApiClient api, string name, ClusterFileHost host, CancellationToken cancel)
    {
        var nodes = api.Resources<V1Node>();
        for (var attempt = 1; ; attempt++)
        {
            var node = await nodes.GetAsync(null, name, cancel);
            var changes = Changes(node, host);
            var (labels, taints) = (Record(host.NodeLabels.Count == 0 ? null : host.NodeLabels.Keys), Record(host.Taints?.Select(KeyOf)));
            if (changes.Count == 0 && node.GetAnnotation(LabelsAnnotation) == labels && node.GetAnnotation(TaintsAnnotation) == taints)
                return changes;
            var patch = new JsonObject
            {
                ["metadata"] = new JsonObject
                {
                    // The list of taints is replaced whole, and controllers write to it too.
                    ["resourceVersion"] = node.ResourceVersion(),
                    ["labels"] = new JsonObject(LabelChanges(node, host).Select(l => KeyValuePair.Create(l.Key, (JsonNode?)l.Value))),
                    ["annotations"] = new JsonObject { [LabelsAnnotation] = labels, [TaintsAnnotation] = taints },
                },
                ["spec"] = new JsonObject { ["taints"] = JsonNode.Parse(KubernetesJson.Serialize(WantedTaints(node, host))) },
            };
            try
            {
                await nodes.MergePatchAsync(null, name, patch.ToJsonString(), cancel);
                return changes;
            }
            catch (HttpOperationException raced) when (raced.IsConflict && attempt < 10)
            {
                // Read it again.
            }
        }
    }

    /// <summary>The labels and taints that a file would need to describe the Node.</summary>
    public static (IReadOnlyDictionary<string, string> Labels, IReadOnlyList<V1Taint> Taints) Of(V1Node node) =>
        (
            (node.Labels() ?? new Dictionary<string, string>()).Where(label => !IsAutomatic(label.Key)).ToDictionary(),
            [.. (node.Spec?.Taints ?? []).Where(taint => !IsAutomatic(taint.Key) || taint.Key == NodeRoles.ControlPlaneLabel)]
        );

    private static bool IsAutomatic(string key) =>
        key is ClusterFileHost.ZoneLabel or NodeRoles.ControlPlaneLabel or FencingMarks.Fenced
        || key.Split('/') is ["kubernetes.io" or "beta.kubernetes.io" or "node.kubernetes.io" or "node.cloudprovider.kubernetes.io", _];

    private static List<V1Taint> WantedTaints(V1Node node, ClusterFileHost host)
    {
        var have = node.Spec?.Taints ?? [];
        var usual = new V1Taint { Key = NodeRoles.ControlPlaneLabel, Effect = "NoSchedule" };
        var hadOwn = node.GetAnnotation(TaintsAnnotation) is not null;
        // The usual taint of a control plane makes way for the file's, and is back when the file has none any more.
        IReadOnlyList<V1Taint> own = host is { Taints: null, Role: ClusterFileRole.ControlPlane } && hadOwn ? [usual] : host.Taints ?? [];
        string[] replaced =
        [
            .. Recorded(node, TaintsAnnotation),
            .. own.Select(KeyOf),
            .. host.Taints is null ? [] : new[] { KeyOf(usual) },
        ];
        return
        [
            .. have.Where(taint => !replaced.Contains(KeyOf(taint))),
            .. own.Select(taint => have.FirstOrDefault(t => ClusterFileHost.TextOf(t) == ClusterFileHost.TextOf(taint)) ?? taint),
        ];
    }

    private static IEnumerable<(string Key, string? Value)> LabelChanges(V1Node node, ClusterFileHost host) =>
        [
            .. host.NodeLabels.Where(label => node.GetLabel(label.Key) != label.Value).Select(label => (label.Key, (string?)label.Value)),
            .. Recorded(node, LabelsAnnotation)
                .Where(key => !host.NodeLabels.ContainsKey(key) && node.GetLabel(key) is not null)
                .Select(key => (key, (string?)null)),
        ];

    private static string KeyOf(V1Taint taint) => $"{taint.Key}:{taint.Effect}";

    private static string[] Recorded(V1Node node, string annotation) =>
        (node.GetAnnotation(annotation) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries);

    private static string? Record(IEnumerable<string>? keys) => keys is null ? null : string.Join(',', keys.Order(StringComparer.Ordinal));
}
