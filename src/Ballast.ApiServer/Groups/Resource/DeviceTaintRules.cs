using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Resource;

/// <summary>Taints that an administrator puts on devices (KEP-5055).</summary>
internal static class DeviceTaintRules
{
    /// <param name="time">The clock for taint timestamps.</param>
    public static ResourceDefinition Definition(TimeProvider time)
    {
        var strategy = new Strategy(time)
        {
            HasStatus = true,
            HasGeneration = true,
            ReturnsDeletedObject = true,
        };
        return BuiltIn
            .ClusterScoped(
                "resource.k8s.io/v1beta2",
                "devicetaintrules",
                "DeviceTaintRule",
                strategy,
                [
                    Column.ObjectName,
                    Column.Text("Key", "spec.taint.key", d => d.Text("spec", "taint", "key")),
                    Column.Text("Value", "spec.taint.value", d => d.Text("spec", "taint", "value")),
                    Column.Text("Effect", "spec.taint.effect", d => d.Text("spec", "taint", "effect")),
                    Column.Text("TimeAdded", "spec.taint.timeAdded", (d, now) => Cells.Since(d.Text("spec", "taint", "timeAdded"), now)),
                    Column.Age,
                ]
            )
            .WithStatus(new ReportStrategy(strategy));
    }

    private sealed class Strategy(TimeProvider time) : ResourceStrategy
    {
        private string Now => KubernetesTime.Format(time.GetUtcNow());

        public override void Default(JsonObject document) => document.ObjectAt("spec").ObjectAt("taint").SetDefault("timeAdded", Now);

        /// <summary>Tolerations count from when the effect began, not from the dry run before it.</summary>
        public override void PrepareForUpdate(JsonObject document, JsonObject old)
        {
            base.PrepareForUpdate(document, old);
            var taint = document.ObjectAt("spec").ObjectAt("taint");
            var before = old.Object("spec", "taint");
            if (taint.Text("effect") != before.Text("effect") && taint.Text("timeAdded") == before.Text("timeAdded"))
                taint["timeAdded"] = Now;
        }

        protected override void Check(Field document)
        {
            var selector = document["spec"]["deviceSelector"];
            if (selector["driver"].IsPresent)
                selector["driver"].DriverName();
            if (selector["pool"].IsPresent)
                selector["pool"].PoolName();
            if (selector["device"].IsPresent)
                selector["device"].RequiredLabel();
            DeviceTaints.Check(document["spec"]["taint"]);
        }
    }

    private sealed class ReportStrategy(IResourceStrategy main) : ConditionsStatusStrategy(main)
    {
        protected override void Check(Field document)
        {
            base.Check(document);
            document["status"]["conditions"].MaxItems(8);
        }
    }
}
