using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;
using Ballast.ApiServer.Registry.Validation;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.Groups.ApiExtensions;

internal static class CustomResourceDefinitions
{
    private static readonly Column[] Columns =
    [
        Column.ObjectName,
        Column.Text("Group", "spec.group", d => d.Text("spec", "group")),
        Column.Text("Scope", "spec.scope", d => d.Text("spec", "scope")),
        Column.Text("Versions", "spec.versions", d =>
            string.Join(
                ',',
                d.Objects("spec", "versions")
                    .Where(v => v.Bool("served") == true)
                    .Select(v => v.Text("name") + (v.Bool("storage") == true ? "(storage)" : ""))
                    .Order(StringComparer.Ordinal)
            )
        ),
        Column.CreatedAt,
    ];

    public static ResourceDefinition Definition(KubernetesVersion version, TimeProvider time) =>
        BuiltIn
            .ClusterScoped(
                "apiextensions.k8s.io/v1",
                "customresourcedefinitions",
                "CustomResourceDefinition",
                new CustomResourceDefinitionStrategy(time) { HasStatus = true, HasGeneration = true },
                version.Has(VersionedBehavior.CrdColumns) ? Columns : [Column.ObjectName, Column.CreatedAt]
            )
            .WithShortNames("crd", "crds")
            .WithCategory("api-extensions")
            .StoredUnder("apiextensions.k8s.io/customresourcedefinitions")
            .WithStatus(main => new Status(main));

    private sealed class Status(IResourceStrategy main) : StatusStrategy(main)
    {
        protected override void Check(Field document) =>
            CustomResourceDefinitionStrategy.CheckNames(document["status"]["acceptedNames"], areRequired: false);
    }
}
