using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.Backups.Undo;

/// <summary>What is sent to bring an object back: what users have said of it, without what the cluster had added.</summary>
internal static class RestoredForm
{
    public const string Claim = "PersistentVolumeClaim";
    public const string Volume = "PersistentVolume";

    /// <summary>Controllers keep these up to date.</summary>
    private static readonly string[] Maintained =
    [
        "deployment.kubernetes.io/revision",
        "deprecated.daemonset.template.generation",
        "kubernetes.io/service-account.uid",
        "pv.kubernetes.io/bind-completed",
        "pv.kubernetes.io/bound-by-controller",
        "volume.kubernetes.io/selected-node",
    ];

    private static readonly string[] JobUidLabels = ["controller-uid", "batch.kubernetes.io/controller-uid"];

    /// <summary>A controller makes it again, from what is restored.</summary>
    public static bool IsDerived(ApiObject item) =>
        item.Kind switch
        {
            "Pod" or "ReplicaSet.apps" or "ControllerRevision.apps" or "EndpointSlice.discovery.k8s.io" => item.Controller is not null,
            "Job.batch" => item.Controller == "CronJob",
            "ConfigMap" when item.Id.Name == "kube-root-ca.crt" => true,
            _ => item.Controller == "Pod",
        };

    /// <summary>If one of its name exists, a change would run it again or end its use.</summary>
    public static bool IsOnlyCreated(ApiObject item) => item.Kind is "Pod" or "Job.batch" || IsToken(item);

    /// <summary>The part that is compared and reverted.</summary>
    public static JsonObject ContentOf(ApiObject item)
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

    /// <summary>Without owners: until they have their new uids, the garbage collector would delete it.</summary>
    public static (JsonObject Document, string? Note) ToCreate(ApiObject past)
    {
        var document = ContentOf(past);
        if (past.Document.Metadata["finalizers"] is { } finalizers)
            document.Metadata["finalizers"] = finalizers.DeepClone();
        var spec = document["spec"] as JsonObject ?? [];
        switch (past.Kind)
        {
            case "Job.batch":
                if (spec.BoolAt("manualSelector") != true)
                {
                    spec.Remove("selector");
                    document.Labels?.RemoveAll(JobUidLabels.Contains);
                    spec.ObjectAt("template").Labels?.RemoveAll(JobUidLabels.Contains);
                }
                spec["suspend"] = true;
                return (document, "suspended, so that it does not run twice");
            case "Pod":
                spec.RemoveAll(field => field is "nodeName" or "ephemeralContainers");
                break;
            case Volume:
                (spec["claimRef"] as JsonObject)?.RemoveAll(field => field is "uid" or "resourceVersion");
                break;
            case "Secret" when IsToken(past):
                document.Remove("data");
                return (document, "with a new token");
        }
        return (document, null);
    }

    /// <summary>The past's content, with what the present object has been given and cannot give back.</summary>
    public static JsonObject ToRevert(ApiObject past, ApiObject live)
    {
        var content = ContentOf(past);
        // People protect things just after an accident.
        if (live.IsProtected)
            content.Metadata.ObjectAt("labels")[ProtectedLabel.Name] = live.Document.Labels![ProtectedLabel.Name]!.DeepClone();
        if (past.Kind is Claim or Volume or "Namespace")
            content["spec"] = live.Document["spec"]?.DeepClone();
        else if (past.Kind == "Service")
            ServiceAddresses.Keep(content, live, isSame: past.Document.Uid == live.Document.Uid);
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

    private static bool IsToken(ApiObject item) =>
        item.Kind == "Secret" && item.Document.StringAt("type") == "kubernetes.io/service-account-token";
}
