using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.Groups.Resource;

internal static class ResourceSlices
{
    private static readonly (string, Func<JsonObject, string>)[] ByPool = [("spec.pool.name", d => d.Text("spec", "pool", "name"))];

    public static ResourceDefinition Definition(KubernetesVersion version, TimeProvider time) =>
        BuiltIn
            .ClusterScoped(
                "resource.k8s.io/v1",
                "resourceslices",
                "ResourceSlice",
                new ResourceSliceStrategy(time) { HasGeneration = true },
                [
                    Column.ObjectName,
                    Column.Text("Node", "spec.nodeName", d => Cells.OrUnset(d.Text("spec", "nodeName"))),
                    Column.Text("Driver", "spec.driver", d => d.Text("spec", "driver")),
                    Column.Text("Pool", "spec.pool.name", d => d.Text("spec", "pool", "name")),
                    Column.Age,
                ]
            )
            .WithSelectableFields([
                ("spec.nodeName", d => d.Text("spec", "nodeName")),
                ("spec.driver", d => d.Text("spec", "driver")),
                .. version.Has(VersionedBehavior.PoolNameSelector) ? ByPool : [],
            ]);
}
