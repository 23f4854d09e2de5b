using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Apps;

internal sealed class StatefulSetStrategy : ResourceStrategy
{
    private const string KeepsAllRevisions =
        "spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended";

    private static readonly string[] Changeable =
    [
        "replicas",
        "ordinals",
        "template",
        "updateStrategy",
        "revisionHistoryLimit",
        "persistentVolumeClaimRetentionPolicy",
        "minReadySeconds",
    ];

    public bool DefaultsMaxUnavailable { get; init; }

    public override void BringUpToDate(JsonObject stored)
    {
        if (DefaultsMaxUnavailable && stored.Text("spec", "updateStrategy", "type") == "RollingUpdate")
            stored.Object("spec", "updateStrategy", "rollingUpdate")?.SetDefault("maxUnavailable", 1);
    }

    public override void Default(JsonObject document)
    {
        if (document["spec"] is not JsonObject spec)
            return;
        spec.SetDefault("podManagementPolicy", "OrderedReady");
        spec.SetDefault("replicas", 1);
        spec.SetDefault("revisionHistoryLimit", 10);
        var update = spec.ObjectAt("updateStrategy");
        if (update.SetDefault("type", "RollingUpdate"))
            update.SetDefault("rollingUpdate", new JsonObject());
        if (update.Text("type") == "RollingUpdate")
            update.Object("rollingUpdate")?.SetDefault("partition", 0);
        BringUpToDate(document);
        var retention = spec.ObjectAt("persistentVolumeClaimRetentionPolicy");
        retention.SetDefault("whenDeleted", "Retain");
        retention.SetDefault("whenScaled", "Retain");
        foreach (var claim in spec.Objects("volumeClaimTemplates"))
        {
            claim.Object("spec")?.SetDefault("volumeMode", "Filesystem");
            claim.ObjectAt("status").SetDefault("phase", "Pending");
        }
        PodSpecDefaults.ApplyToTemplate(spec.Object("template"));
    }

    protected override IEnumerable<string> Warn(Field document) =>
        PodWarnings
            .Of(document["spec"]["template"])
            .Concat(
                document["spec"]
                    ["volumeClaimTemplates"]
                    .Items.SelectMany(claim => Deprecations.FractionalStorage(claim["spec"].At(claim.Path)["resources"]))
            )
            .Concat(document["spec"]["revisionHistoryLimit"].Number < 0 ? [KeepsAllRevisions] : []);

    protected override void Check(Field document)
    {
        var spec = document["spec"];
        var management = spec["podManagementPolicy"];
        if (management.Required() && management.Text is not ("OrderedReady" or "Parallel"))
            management.Invalid("must be 'OrderedReady' or 'Parallel'");
        CheckUpdateStrategy(spec["updateStrategy"]);
        spec["persistentVolumeClaimRetentionPolicy"]["whenDeleted"].OneOf("Retain", "Delete");
        spec["persistentVolumeClaimRetentionPolicy"]["whenScaled"].OneOf("Retain", "Delete");
        spec["replicas"].NonNegative();
        spec["minReadySeconds"].NonNegative();
        spec["ordinals"]["start"].NonNegative();
        spec["serviceName"].UnlessEmpty().DnsLabel();
        foreach (var claim in spec["volumeClaimTemplates"].Items)
            PersistentVolumeClaimStrategy.CheckSpec(claim["spec"]);
        CheckSelectorAndTemplate(spec);
    }

    protected override void CheckUpdate(Field document, JsonObject old)
    {
        document.Ratcheted(old, Check);
        var now = Fixed(document["spec"].Object);
        var before = Fixed(old.Object("spec"));
        if (!JsonNode.DeepEquals(now, before))
        {
            document["spec"]
                .Forbidden(
                    "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', "
                        + "'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden"
                );
        }
    }

    private static void CheckUpdateStrategy(Field update)
    {
        var rolling = update["rollingUpdate"];
        switch (update["type"].Text)
        {
            case "":
                update.Missing();
                break;
            case "OnDelete" when rolling.IsPresent:
                rolling.Invalid("only allowed for updateStrategy 'RollingUpdate'");
                break;
            case "OnDelete":
                break;
            case "RollingUpdate":
                rolling["partition"].NonNegative();
                rolling["maxUnavailable"].NumberOrPercent();
                rolling["maxUnavailable"].NotMoreThanAll();
                if (rolling["maxUnavailable"].IsPresent && DeploymentStrategy.IsZero(rolling["maxUnavailable"]))
                    rolling["maxUnavailable"].Invalid("cannot be 0");
                break;
            default:
                update["type"].Invalid("must be 'RollingUpdate' or 'OnDelete'");
                break;
        }
    }

    /// <summary>Claim templates count as volumes and shadow the pod template's volumes of the same name.</summary>
    private static void CheckSelectorAndTemplate(Field spec)
    {
        var claims = spec["volumeClaimTemplates"].Items.Select(c => c["metadata"]["name"].Text).ToHashSet();
        if (spec["template"].Object is null)
        {
            WorkloadValidation.CheckSelectorAndTemplate(spec, "StatefulSet", "statefulset");
            return;
        }
        var withClaims = spec.Object!.DeepClone().AsObject();
        var podSpec = withClaims["template"]!.AsObject().ObjectAt("spec");
        var volumes = podSpec["volumes"]?.DeepClone() as JsonArray ?? [];
        // The controller replaces these too.
        podSpec.Remove("hostname");
        podSpec.Remove("subdomain");
        volumes.RemoveAll(volume => claims.Contains((volume as JsonObject).Text("name")));
        foreach (var claim in claims)
            volumes.Add(
                (JsonNode)
                    new JsonObject
                    {
                        ["name"] = claim,
                        ["persistentVolumeClaim"] = new JsonObject { ["claimName"] = claim },
                    }
            );
        podSpec["volumes"] = volumes;
        WorkloadValidation.CheckSelectorAndTemplate(spec with { Value = withClaims }, "StatefulSet", "statefulset");
    }

    private static JsonObject Fixed(JsonObject? spec)
    {
        var copy = spec?.DeepClone().AsObject() ?? [];
        foreach (var field in Changeable)
            copy.Remove(field);
        return copy;
    }
}
