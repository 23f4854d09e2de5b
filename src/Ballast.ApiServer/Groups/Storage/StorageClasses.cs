using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.Groups.Storage;

internal static class StorageClasses
{
    public const string IsDefaultAnnotation = "storageclass.kubernetes.io/is-default-class";

    private static readonly ResourceDefinition Plain = BuiltIn
        .ClusterScoped(
            "storage.k8s.io/v1",
            "storageclasses",
            "StorageClass",
            new StorageClassStrategy(),
            [
                Column.Name(d => d.Text("metadata", "annotations", IsDefaultAnnotation) == "true" ? d.Name + " (default)" : d.Name),
                Column.Text("Provisioner", "provisioner", d => d.Text("provisioner")),
                Column.Text("ReclaimPolicy", "reclaimPolicy", d => d.Text("reclaimPolicy") is { Length: > 0 } policy ? policy : "Delete"),
                Column.Text("VolumeBindingMode", "volumeBindingMode", d =>
                    d.Text("volumeBindingMode") is { Length: > 0 } mode ? mode : "Immediate"
                ),
                new("AllowVolumeExpansion", "string", "allowVolumeExpansion", (d, _) => d.Bool("allowVolumeExpansion") ?? false),
                Column.Age,
            ]
        )
        .WithShortNames("sc");

    public static ResourceDefinition Definition(KubernetesVersion version) =>
        version.Has(VersionedBehavior.EffectiveDefaultClass)
            ? Plain with
            {
                Versions = [.. Plain.Versions.Select(served => served with { Columns = new OneDefault(served.Columns, null) })],
            }
            : Plain;

    /// <summary>The class that a claim gets if it names none; null if there is none.</summary>
    public static JsonObject? DefaultOf(IEnumerable<JsonObject> classes) =>
        DefaultClass.Newest(classes, IsDefaultAnnotation, "storageclass.beta.kubernetes.io/is-default-class");

    /// <param name="effective">The name of the default in a list. A single class is marked by its annotation.</param>
    private sealed class OneDefault(ITableConvertor plain, string? effective) : ITableConvertor
    {
        public IReadOnlyList<TableColumn> Columns => plain.Columns;

        public ITableConvertor ForList(IEnumerable<JsonObject> documents) => new OneDefault(plain, DefaultOf(documents)?.Name);

        public JsonArray Cells(JsonObject document, DateTimeOffset now)
        {
            var cells = plain.Cells(document, now);
            if (effective is not null)
                cells[0] = document.Name == effective ? $"{effective} (default)" : document.Name;
            return cells;
        }
    }
}
