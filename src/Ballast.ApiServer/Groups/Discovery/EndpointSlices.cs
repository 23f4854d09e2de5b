using System.Text.Json.Nodes;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;

namespace Ballast.ApiServer.Groups.Discovery;

internal static class EndpointSlices
{
    public static ResourceDefinition Definition(EndpointAddresses allowed) =>
        BuiltIn.Namespaced(
            "discovery.k8s.io/v1",
            "endpointslices",
            "EndpointSlice",
            new EndpointSliceStrategy(allowed) { HasGeneration = true },
            [
                Column.ObjectName,
                Column.Text("AddressType", "addressType", d => d.Text("addressType")),
                Column.Text("Ports", "ports", d => Cells.OrUnset(Cells.FirstThree([.. d.Objects("ports").Select(Port)]))),
                Column.Text("Endpoints", "endpoints", d =>
                    Cells.OrUnset(Cells.FirstThree([.. d.Objects("endpoints").SelectMany(e => e.Strings("addresses"))]))
                ),
                Column.Age,
            ]
        );

    private static string Port(JsonObject port) =>
        port.Node("port") is { } number ? Cells.Scalar(number)
        : port.Has("name") ? port.Text("name")
        : "*";
}
