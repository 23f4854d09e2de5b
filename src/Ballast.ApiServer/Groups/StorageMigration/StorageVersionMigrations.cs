using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.StorageMigration;

/// <summary>Requests to write every object of a resource again (KEP-4192).</summary>
internal static class StorageVersionMigrations
{
    private static readonly Strategy Migrations = new() { HasStatus = true, AllowUnconditionalUpdate = false };

    public static ResourceDefinition Definition { get; } =
        BuiltIn
            .ClusterScoped(
                "storagemigration.k8s.io/v1beta1",
                "storageversionmigrations",
                "StorageVersionMigration",
                Migrations,
                [
                    Column.ObjectName,
                    Column.Text("Resource", "spec.resource", d =>
                        new GroupResource(d.Text("spec", "resource", "group"), d.Text("spec", "resource", "resource")).ToString()
                    ),
                ]
            )
            .WithStatus(new ProgressStrategy(Migrations));

    private sealed class Strategy : ResourceStrategy
    {
        protected override void Check(Field document)
        {
            var target = document["spec"]["resource"];
            target["group"].UnlessEmpty().DnsSubdomain();
            if (target["resource"].Required())
                target["resource"].Dns1035Label();
        }

        protected override void CheckUpdate(Field document, JsonObject old) => document["spec"].Immutable(old["spec"]);
    }

    private sealed class ProgressStrategy(IResourceStrategy main) : ConditionsStatusStrategy(main)
    {
        protected override void Check(Field document)
        {
            base.Check(document);
            var migration = document.Object!;
            var version = document["status"]["resourceVersion"];
            if (version.Text.StartsWith('0') || !version.Text.All(char.IsAsciiDigit))
                version.Invalid("resource version is not well formed");
            if (migration.Condition("Succeeded").Text("status") == "True" && migration.Condition("Failed").Text("status") == "True")
                document["status"]["conditions"].InvalidAsAWhole("Both success and failed conditions cannot be true at the same time");
        }

        protected override void CheckUpdate(Field document, JsonObject old)
        {
            base.CheckUpdate(document, old);
            if (old.Node("status", "resourceVersion") is { } version)
                document["status"]["resourceVersion"].Immutable(version);
            foreach (var end in (string[])["Succeeded", "Failed"])
            {
                if (old.Condition(end).Text("status") == "True" && document.Object!.Condition(end).Text("status") != "True")
                    document["status"]["conditions"].Forbidden($"the condition {end} cannot be taken back");
            }
        }
    }
}
