using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.Backups.Undo.Planning;

/// <summary>The part of an object that is compared and reverted: what users have said of it, without what the cluster has added.</summary>
internal static class Content
{
    /// <summary>On a Job that an undo has suspended. The next undo does not resume it.</summary>
    public const string Suspended = "undo.ballast.dev/suspended";

    /// <summary>What the binder notes of a binding. A claim that has them is not bound again.</summary>
    public static readonly string[] Binding =
    [
        "pv.kubernetes.io/bind-completed",
        "pv.kubernetes.io/bound-by-controller",
        "volume.kubernetes.io/selected-node",
    ];

    public static readonly string[] JobUidLabels = ["controller-uid", "batch.kubernetes.io/controller-uid"];

    /// <summary>Annotations that the cluster keeps up to date.</summary>
    private static readonly string[] Maintained =
    [
        .. Binding,
        "deployment.kubernetes.io/revision",
        "deprecated.daemonset.template.generation",
        "kubernetes.io/service-account.uid",
        "volume.beta.kubernetes.io/storage-provisioner",
        "volume.kubernetes.io/storage-provisioner",
        RestoreApi.Annotation,
        Suspended,
        VolumeData.Held,
    ];

    public static JsonObject Of(ApiObject item)
    {
        var content = item.Document.DeepClone().AsObject();
        if (item.Resource.HasStatus)
            content.Remove("status");
        content.Annotations?.RemoveAll(Maintained.Contains);
        content.Metadata.RemoveAll(field => field is not ("name" or "namespace" or "labels" or "annotations"));
        if (content.Annotations is { Count: 0 })
            content.Metadata.Remove("annotations");
        return content;
    }

    /// <summary>The past's content, with what the present object has been given and cannot give back.</summary>
    public static JsonObject ToRevert(ApiObject past, ApiObject live)
    {
        var content = Of(past);
        var now = Of(live);
        // People protect things just after an accident.
        if (live.IsProtected)
            KeepLabels(content, now, label => label == ProtectedLabel.Name);
        switch (past.Kind)
        {
            case Kinds.Namespace:
                Keep(content, now, "spec");
                break;
            case Kinds.Claim:
                Keep(content.ObjectAt("spec"), now["spec"], "resources", "volumeName", "storageClassName");
                break;
            case Kinds.Volume:
                Keep(content.ObjectAt("spec"), now["spec"], "claimRef", "capacity");
                if (VolumeData.IsHeld(live) || VolumeData.WouldBeReclaimed(past, live))
                    Keep(content.ObjectAt("spec"), now["spec"], VolumeData.Policy);
                break;
            case Kinds.Job:
                KeepOfJob(content, now, mayResume: past.Uid == live.Uid && live.Document.Annotations?[Suspended] is null);
                break;
            case "Pod":
                KeepOfPod(content, now, isSame: past.Uid == live.Uid);
                break;
            case "Service":
                ServiceAddresses.Keep(content, live, isSame: past.Uid == live.Uid);
                break;
            case "ClusterRole.rbac.authorization.k8s.io" when content["aggregationRule"] is not null:
                Keep(content, now, "rules");
                break;
            case "Secret" when IsToken(past) && IsToken(live):
                Keep(content, now, "data");
                KeepLabels(content, now, label => label.StartsWith("kubernetes.io/legacy-token-", StringComparison.Ordinal));
                break;
        }
        return content;
    }

    /// <summary>The present object with another content.</summary>
    public static JsonObject Onto(ApiObject live, JsonObject content)
    {
        var document = content.DeepClone().AsObject();
        foreach (var (field, value) in live.Document.Metadata.Where(field => field.Key is not ("labels" or "annotations")))
            document.Metadata[field] = value?.DeepClone();
        foreach (var (name, value) in (live.Document.Annotations ?? []).Where(annotation => Maintained.Contains(annotation.Key)))
            document.Metadata.ObjectAt("annotations")[name] = value?.DeepClone();
        return document;
    }

    public static bool IsToken(ApiObject item) =>
        item.Kind == "Secret" && item.Document.StringAt("type") == "kubernetes.io/service-account-token";

    /// <summary>The ServiceAccount of a token Secret; null for any other object.</summary>
    public static ObjectId? AccountOf(ApiObject item) =>
        IsToken(item) && item.Document.Annotations?.StringAt("kubernetes.io/service-account.name") is { } account
            ? new("ServiceAccount", item.Id.Namespace, account)
            : null;

    /// <param name="mayResume">False for one that was created again: it may have finished before its deletion.</param>
    private static void KeepOfJob(JsonObject job, JsonObject now, bool mayResume)
    {
        var spec = job.ObjectAt("spec");
        if (spec.BoolAt("manualSelector") != true)
        {
            Keep(spec, now["spec"], "selector");
            KeepLabels(job, now, JobUidLabels.Contains);
            KeepLabels(spec.ObjectAt("template"), now.ObjectAt("spec").ObjectAt("template"), JobUidLabels.Contains);
        }
        if (!mayResume && now.ObjectAt("spec").BoolAt("suspend") == true)
            spec["suspend"] = true;
    }

    private static void KeepOfPod(JsonObject pod, JsonObject now, bool isSame)
    {
        Keep(pod.ObjectAt("spec"), now["spec"], "nodeName", "ephemeralContainers", "schedulingGates");
        KeepLabels(pod, now, label => label.StartsWith("topology.kubernetes.io/", StringComparison.Ordinal));
        if (isSame)
            return;
        // A network plugin notes the pod's address there.
        Keep(pod.Metadata, now.Metadata, "annotations");
        if ((TokenVolumeOf(pod), TokenVolumeOf(now)) is ({ } old, { } present))
            pod["spec"] = JsonNode.Parse(pod["spec"]!.ToJsonString().Replace(old, present, StringComparison.Ordinal));

        static string? TokenVolumeOf(JsonObject pod) =>
            (pod["spec"]?["volumes"] as JsonArray)
                ?.Select(volume => $"{volume?["name"]}")
                .FirstOrDefault(name => name.StartsWith("kube-api-access-", StringComparison.Ordinal));
    }

    private static void Keep(JsonObject wanted, JsonNode? present, params IEnumerable<string> fields)
    {
        foreach (var field in fields)
        {
            if (present?[field] is { } value)
                wanted[field] = value.DeepClone();
            else
                wanted.Remove(field);
        }
    }

    private static void KeepLabels(JsonObject wanted, JsonObject present, Func<string, bool> which)
    {
        var names = (wanted.Labels ?? []).Concat(present.Labels ?? []).Select(label => label.Key).Where(which).ToList();
        if (names.Count > 0)
            Keep(wanted.Metadata.ObjectAt("labels"), present.Labels, names);
    }
}
