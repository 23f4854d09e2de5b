using System.Globalization;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Apps;

internal sealed class DaemonSetStrategy : ResourceStrategy
{
    // Counts the changes of the template. Upstream's controller labels pods with it, and takes those with the current number as up to date.
    private const string TemplateGeneration = "deprecated.daemonset.template.generation";

    public override void Default(JsonObject document)
    {
        SetTemplateGeneration(document, TemplateGenerationOf(document));
        if (document["spec"] is not JsonObject spec)
            return;
        spec.SetDefault("revisionHistoryLimit", 10);
        var update = spec.ObjectAt("updateStrategy");
        update.SetDefault("type", "RollingUpdate");
        if (update.Text("type") == "RollingUpdate")
        {
            var rolling = update.ObjectAt("rollingUpdate");
            rolling.SetDefault("maxUnavailable", 1);
            rolling.SetDefault("maxSurge", 0);
        }
        PodSpecDefaults.ApplyToTemplate(spec.Object("template"));
    }

    public override void PrepareForCreate(JsonObject document)
    {
        base.PrepareForCreate(document);
        SetTemplateGeneration(document, Math.Max(1, TemplateGenerationOf(document)));
    }

    public override void PrepareForUpdate(JsonObject document, JsonObject old)
    {
        base.PrepareForUpdate(document, old);
        var isSame = JsonNode.DeepEquals(document.Node("spec", "template"), old.Node("spec", "template"));
        SetTemplateGeneration(document, TemplateGenerationOf(old) + (isSame ? 0 : 1));
    }

    protected override IEnumerable<string> Warn(Field document) => PodWarnings.Of(document["spec"]["template"]);

    protected override void Check(Field document)
    {
        var spec = document["spec"];
        WorkloadValidation.CheckSelectorAndTemplate(spec, "DaemonSet", "daemonset");
        spec["minReadySeconds"].NonNegative();
        spec["revisionHistoryLimit"].NonNegative();
        CheckUpdateStrategy(spec["updateStrategy"]);
    }

    protected override void CheckUpdate(Field document, JsonObject old)
    {
        Check(document);
        document["spec"]["selector"].Immutable(old.Node("spec", "selector"));
    }

    private static void CheckUpdateStrategy(Field update)
    {
        update["type"].OneOf("RollingUpdate", "OnDelete");
        if (update["type"].Text != "RollingUpdate")
            return;
        var rolling = update["rollingUpdate"];
        rolling["maxUnavailable"].NumberOrPercent();
        rolling["maxUnavailable"].NotMoreThanAll();
        rolling["maxSurge"].NumberOrPercent();
        rolling["maxSurge"].NotMoreThanAll();
        var noneDown = DeploymentStrategy.IsZero(rolling["maxUnavailable"]);
        var noneMore = DeploymentStrategy.IsZero(rolling["maxSurge"]);
        if (noneDown && noneMore)
            rolling["maxUnavailable"].Missing("cannot be 0 when maxSurge is 0");
        if (!noneDown && !noneMore)
            rolling["maxSurge"].Invalid("may not be set when maxUnavailable is non-zero");
    }

    private static long TemplateGenerationOf(JsonObject document) =>
        long.TryParse(document.Annotations.Text(TemplateGeneration), CultureInfo.InvariantCulture, out var generation) ? generation : 0;

    private static void SetTemplateGeneration(JsonObject document, long generation) =>
        document.Metadata.ObjectAt("annotations")[TemplateGeneration] = generation.ToString(CultureInfo.InvariantCulture);
}
