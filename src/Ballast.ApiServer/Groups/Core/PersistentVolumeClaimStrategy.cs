using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Quantities;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

internal sealed class PersistentVolumeClaimStrategy : ResourceStrategy
{
    /// <summary>The older way to name a class. It wins over <c>storageClassName</c>, also for quotas.</summary>
    public const string ClassAnnotation = "volume.beta.kubernetes.io/storage-class";

    public PersistentVolumeClaimStrategy() => ReturnsDeletedObject = true;

    protected override bool WarnsOnEveryUpdate => true;

    public override void Default(JsonObject document) => document.Object("spec")?.SetDefault("volumeMode", "Filesystem");

    public override void PrepareForCreate(JsonObject document)
    {
        document["status"] = new JsonObject { ["phase"] = "Pending" };
        ShareDataSource(document.ObjectAt("spec"), hadSource: false);
    }

    public override void PrepareForUpdate(JsonObject document, JsonObject old)
    {
        base.PrepareForUpdate(document, old);
        // A claim that was stored with one of the two stays so: its spec is immutable.
        if (old.Has("spec", "dataSource") == old.Has("spec", "dataSourceRef"))
            ShareDataSource(document.ObjectAt("spec"), hadSource: old.Has("spec", "dataSource"));
    }

    protected override IEnumerable<string> Warn(Field document) =>
        Deprecations.StorageClassAnnotation(document).Concat(Deprecations.FractionalStorage(document["spec"]["resources"]));

    protected override void Check(Field document) => CheckSpec(document["spec"]);

    /// <summary>
    /// A bound claim can be made larger and given another class of attributes; the binder fills in the volume.
    /// Everything else is immutable.
    /// </summary>
    protected override void CheckUpdate(Field document, JsonObject old)
    {
        Check(document);
        var spec = document["spec"];
        var before = old.Object("spec");
        var isBound = old.Text("status", "phase") == "Bound";
        var now = Fixed(spec.Object, isBound);
        var had = Fixed(before, isBound);
        if (before.Text("volumeName").Length == 0)
            now.CarryOver("volumeName", had);
        var getsClassName = GetsClassName(document, old);
        if (getsClassName)
            now.Remove("storageClassName");
        CheckClassAnnotation(document, old, getsClassName);
        if (FieldDiff.Of(had, now) is { Length: > 0 } diff)
            spec.Forbidden(
                "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims" + diff
            );
        CheckSize(spec["resources"]["requests"]["storage"], old);
        spec["volumeMode"].At(FieldPath.Of("volumeMode")).Immutable(before.Node("volumeMode"));
        // A class that was never applied, such as a mistyped one, can be taken back.
        var attributes = spec["volumeAttributesClassName"];
        if (
            old.Has("status", "currentVolumeAttributesClassName")
            && attributes.IsEmpty
            && before.Text("volumeAttributesClassName").Length > 0
        )
        {
            var value = attributes.IsPresent ? "empty string" : "nil";
            attributes.Forbidden($"update to {value} is forbidden when status.currentVolumeAttributesClassName is not nil");
        }
    }

    /// <summary>A claim from before there was a default class may get one. One with the annotation may only repeat that.</summary>
    private static bool GetsClassName(Field document, JsonObject old)
    {
        var named = document["spec"]["storageClassName"];
        var annotated = old.Annotations?.StringAt(ClassAnnotation);
        return named.IsPresent && !old.Has("spec", "storageClassName") && (annotated is null || annotated == named.Text);
    }

    /// <summary>It is immutable, but may go when <c>storageClassName</c> takes its place.</summary>
    private static void CheckClassAnnotation(Field document, JsonObject old, bool getsClassName)
    {
        var annotation = document["metadata"]["annotations"][ClassAnnotation];
        var before = old.Annotations?.StringAt(ClassAnnotation);
        if (getsClassName && !annotation.IsPresent)
            return;
        // Upstream takes an empty one for none here, although it would leave the claim without a class in every quota.
        var hidesClass = before is null && annotation.IsPresent && document["spec"]["storageClassName"].Text.Length > 0;
        if (hidesClass || annotation.Text != (before ?? ""))
            document.Add(FieldError.Invalid(annotation.Path, annotation.Text, "field is immutable"));
    }

    /// <summary>Also used for the claim templates of StatefulSets and ephemeral volumes.</summary>
    public static void CheckSpec(Field spec)
    {
        var modes = spec["accessModes"];
        modes.Required("at least 1 access mode is required");
        spec["selector"].LabelSelector();
        PersistentVolumeValidation.CheckAccessModes(modes);
        var storage = spec["resources"]["requests"]["storage"].At(spec["resources"].Path.Key("storage"));
        if (storage.IsPresent)
            storage.PositiveQuantity();
        else
            storage.Missing();
        spec["storageClassName"].UnlessEmpty().DnsSubdomain();
        spec["volumeMode"].OneOf("Block", "Filesystem");
        spec["volumeAttributesClassName"].UnlessEmpty().DnsSubdomain();
        foreach (var source in (ReadOnlySpan<string>)["dataSource", "dataSourceRef"])
        {
            if (spec[source].IsPresent)
                CheckDataSource(spec[source]);
        }
        using (spec.Ratcheting())
        {
            if (
                spec["dataSource"].IsPresent
                && spec["dataSourceRef"].IsPresent
                && NameOf(spec["dataSource"]) != NameOf(spec["dataSourceRef"])
            )
                spec["dataSource"].Invalid("must match dataSourceRef");
        }

        static (string, string, string) NameOf(Field source) => (source["apiGroup"].Text, source["kind"].Text, source["name"].Text);
    }

    private static void CheckDataSource(Field source)
    {
        source["name"].Required();
        source["kind"].Required();
        if (source["apiGroup"].IsEmpty && source["kind"].Text != "PersistentVolumeClaim")
            source.Add(
                FieldError.Invalid(
                    source.Path,
                    source["kind"].Text,
                    "must be 'PersistentVolumeClaim' when referencing the default apiGroup"
                )
            );
        source["apiGroup"].UnlessEmpty().DnsSubdomain();
        source["namespace"].UnlessEmpty().DnsLabel();
    }

    /// <summary>The request may shrink toward the current capacity, to recover from a failed expansion.</summary>
    private static void CheckSize(Field storage, JsonObject old)
    {
        _ = Quantity.TryParse(Cells.Scalar(old.Node("status", "capacity", "storage")), out var has);
        if (
            Quantity.TryParse(Cells.Scalar(storage.Value), out var asked)
            && Quantity.TryParse(Cells.Scalar(old.Node("spec", "resources", "requests", "storage")), out var had)
            && asked < had
            && asked <= has
        )
        {
            storage.Forbidden("field can not be less than status.capacity");
        }
    }

    private static JsonObject Fixed(JsonObject? spec, bool isBound)
    {
        var copy = spec?.DeepClone().AsObject() ?? [];
        if (!isBound)
            return copy;
        copy.Remove("volumeAttributesClassName");
        copy.Object("resources", "requests")?.Remove("storage");
        return copy;
    }

    /// <summary>The older <c>dataSource</c> names only claims and snapshots, and only in the same namespace (KEP-1495).</summary>
    /// <param name="spec">The claim's.</param>
    /// <param name="hadSource">A client that does not know <c>dataSourceRef</c> sends any kind back in <c>dataSource</c> alone.</param>
    private static void ShareDataSource(JsonObject spec, bool hadSource)
    {
        if (spec.Object("dataSourceRef") is { } reference)
        {
            if (reference.Text("namespace").Length == 0)
                spec.SetDefault("dataSource", reference.DeepClone());
        }
        else if (spec.Object("dataSource") is { } source)
        {
            if (
                hadSource
                || (source.Text("apiGroup"), source.Text("kind"))
                    is
                        ("", "PersistentVolumeClaim")
                        or
                        ("snapshot.storage.k8s.io", "VolumeSnapshot")
            )
                spec["dataSourceRef"] = source.DeepClone();
            else
                spec.Remove("dataSource");
        }
    }
}
