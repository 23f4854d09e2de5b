using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Apps;

internal sealed class ReplicaSetStrategy : ResourceStrategy
{
    public override void Default(JsonObject document)
    {
        if (document["spec"] is not JsonObject spec)
            return;
        spec.SetDefault("replicas", 1);
        PodSpecDefaults.ApplyToTemplate(spec.Object("template"));
    }

    protected override IEnumerable<string> Warn(Field document) => PodWarnings.OfWorkload(document, document["spec"]["template"]);

    protected override void Check(Field document)
    {
        var spec = document["spec"];
        spec["replicas"].NonNegative();
        spec["minReadySeconds"].NonNegative();
        WorkloadValidation.CheckSelectorAndTemplate(spec, "ReplicaSet", "deployment");
    }

    protected override void CheckUpdate(Field document, JsonObject old)
    {
        Check(document);
        document["spec"]["selector"].Immutable(old.Node("spec", "selector"));
    }
}
