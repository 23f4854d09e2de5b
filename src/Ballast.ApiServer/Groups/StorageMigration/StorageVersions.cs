using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.StorageMigration;

/// <summary>The version in which each API server stores a resource (KEP-2339).</summary>
internal static class StorageVersions
{
    private static readonly ResourceStrategy Versions = new() { HasStatus = true, AllowUnconditionalUpdate = false };

    public static ResourceDefinition Definition { get; } =
        BuiltIn
            .ClusterScoped(
                "internal.apiserver.k8s.io/v1alpha1",
                "storageversions",
                "StorageVersion",
                Versions,
                [
                    Column.ObjectName,
                    Column.Text("CommonEncodingVersion", "status.commonEncodingVersion", d =>
                        Cells.OrUnset(d.Text("status", "commonEncodingVersion"))
                    ),
                    Column.Text("StorageVersions", "status.storageVersions", Reports),
                    Column.Age,
                ]
            )
            .WithStatus(new ReportStrategy(Versions) { KeptMetadata = StatusStrategy.AllMetadata });

    private static string Reports(JsonObject version) =>
        Cells.OrUnset(
            Cells.FirstThree([
                .. version.Objects("status", "storageVersions").Select(r => $"{r.Text("apiServerID")}={r.Text("encodingVersion")}"),
            ])
        );

    private sealed class ReportStrategy(IResourceStrategy main) : StatusStrategy(main)
    {
        protected override void CheckUpdate(Field document, JsonObject old)
        {
            var reports = document["status"]["storageVersions"];
            var common = document["status"]["commonEncodingVersion"];
            reports.UniqueItems("apiServerID");
            foreach (var report in reports.Items)
            {
                report["apiServerID"].Required();
                if (!report.Object.Strings("decodableVersions").Contains(report["encodingVersion"].Text))
                    report["decodableVersions"].Invalid($"decodableVersions must include encodingVersion {report["encodingVersion"].Text}");
            }
            if (common.IsPresent && reports.Items.Any(r => r["encodingVersion"].Text != common.Text))
                common.Invalid("must be the encodingVersion of every API server");
        }
    }
}
