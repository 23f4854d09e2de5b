using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.CustomResources.Conversion;

/// <summary>The strategy <c>None</c>: versions differ only in <c>apiVersion</c>.</summary>
internal sealed class NoConversion(string group, IReadOnlyCollection<string> versions) : IVersionConversion
{
    public IReadOnlyCollection<string> Versions => versions;

    public Task<IReadOnlyList<JsonObject>> ConvertAsync(IReadOnlyList<JsonObject> documents, string version, CancellationToken cancel)
    {
        foreach (var document in documents)
            document["apiVersion"] = new GroupVersion(group, version).ToString();
        return Task.FromResult(documents);
    }
}
