using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

internal sealed class PersistentVolumeStrategy : ResourceStrategy
{
    private const string RecycleWarning =
        "spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. "
        + "Instead, the recommended approach is to use dynamic provisioning.";

    public PersistentVolumeStrategy() => ReturnsDeletedObject = true;

    protected override bool WarnsOnEveryUpdate => true;

    public override void Default(JsonObject document)
    {
        if (document["spec"] is not JsonObject spec)
            return;
        spec.SetDefault("persistentVolumeReclaimPolicy", "Retain");
        spec.SetDefault("volumeMode", "Filesystem");
        spec.Object("hostPath")?.SetDefault("type", "");
        VolumeDefaults.ApplyToNetworkVolumes(spec);
    }

    public override void PrepareForCreate(JsonObject document) =>
        document["status"] = new JsonObject
        {
            ["phase"] = "Pending",
            ["lastPhaseTransitionTime"] = document.Text("metadata", "creationTimestamp"),
        };

    protected override IEnumerable<string> Warn(Field document) =>
        [
            .. Deprecations.StorageClassAnnotation(document),
            .. Deprecations.Annotation(
                document,
                "volume.beta.kubernetes.io/mount-options",
                "deprecated since v1.31; use \"mountOptions\" attribute instead"
            ),
            .. document["spec"]["persistentVolumeReclaimPolicy"].Text == "Recycle" ? [RecycleWarning] : Array.Empty<string>(),
            .. document["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"].Items.SelectMany(Deprecations.NodeSelectorTerm),
            .. Deprecations.VolumeType(document["spec"]),
        ];

    protected override void Check(Field document) => PersistentVolumeValidation.Check(document["spec"]);

    protected override void CheckUpdate(Field document, JsonObject old)
    {
        Check(document);
        var spec = document["spec"];
        var before = old.Object("spec");
        var source = PersistentVolumeValidation.Source(spec.Object);
        // A volume from before its driver could expand gets the Secret for that later.
        if (!before.Has("csi", "controllerExpandSecretRef"))
            source.Object("csi")?.Remove("controllerExpandSecretRef");
        if (!JsonNode.DeepEquals(source, PersistentVolumeValidation.Source(before)))
            spec["persistentvolumesource"].Forbidden("spec.persistentvolumesource is immutable after creation");
        spec["volumeMode"].At(FieldPath.Of("volumeMode")).Immutable(before.Node("volumeMode"));
        if (before.Text("volumeAttributesClassName") is { Length: > 0 } && spec["volumeAttributesClassName"].IsEmpty)
            spec["volumeAttributesClassName"].Forbidden("update from non-nil value to nil is forbidden");
    }
}

/// <summary>Records when the phase changes, unless the client sets the time itself.</summary>
internal sealed class PersistentVolumeStatusStrategy(TimeProvider time) : StatusStrategy(new PersistentVolumeStrategy())
{
    private const string Transition = "lastPhaseTransitionTime";

    public override void Default(JsonObject document)
    {
        base.Default(document);
        document.ObjectAt("status").SetDefault("phase", "Pending");
    }

    public override void PrepareForUpdate(JsonObject document, JsonObject old)
    {
        base.PrepareForUpdate(document, old);
        var status = document.ObjectAt("status");
        var before = old.Object("status") ?? [];
        if (!status.Has(Transition))
            status.CarryOver(Transition, before);
        if (status.Text("phase") != before.Text("phase") && status.Text(Transition) == before.Text(Transition))
            status[Transition] = KubernetesTime.Format(time.GetUtcNow());
    }
}
