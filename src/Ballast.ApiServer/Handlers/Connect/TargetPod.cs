using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Handlers.Connect;

/// <summary>The pod that a request to a kubelet is about.</summary>
internal sealed class TargetPod(JsonObject pod)
{
    /// <summary><c>namespace/name</c>.</summary>
    public string Key => $"{pod.Namespace}/{pod.Name}";

    /// <summary>Empty until the pod is scheduled.</summary>
    public string Node => pod.Text("spec", "nodeName");

    /// <exception cref="StatusException">NotFound.</exception>
    public static async Task<TargetPod> ReadAsync(IResourceCatalog catalog, ResourceRequest request, CancellationToken cancel)
    {
        var store = catalog.Find(new GroupResource("", "pods")) ?? throw StatusException.PathNotFound();
        var stored = await store.Objects.GetAsync($"{request.Namespace}/{request.Name}", ReadConsistency.Linearizable, cancel)
            ?? throw StatusException.NotFound(store.Definition.GroupResource, request.Name);
        return new(stored.ToDocument());
    }

    /// <summary>The container that was asked for, or the only one if <paramref name="asked"/> is empty.</summary>
    /// <exception cref="StatusException">BadRequest: there is no such container, or the choice is ambiguous.</exception>
    public string Container(string asked)
    {
        var main = Names("containers");
        var init = Names("initContainers");
        if (asked.Length > 0)
            return main.Concat(init).Concat(Names("ephemeralContainers")).Contains(asked)
                ? asked
                : throw StatusException.BadRequest($"container {asked} is not valid for pod {pod.Name}");
        if (main.Count == 1)
            return main[0];
        var choices = $"a container name must be specified for pod {pod.Name}, choose one of: [{string.Join(' ', main)}]";
        throw StatusException.BadRequest(init.Count > 0 ? $"{choices} or one of the init containers: [{string.Join(' ', init)}]" : choices);
    }

    private List<string> Names(string list) => [.. pod.Objects("spec", list).Select(c => c.Text("name"))];
}
