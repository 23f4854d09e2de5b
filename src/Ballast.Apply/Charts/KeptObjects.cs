using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.Apply.AddOns;
using k8s.Models;

namespace Ballast.Apply.Charts;

/// <summary>Keeps an upgrade and its rollback from deleting some objects. Both read the resource policy from the live object.</summary>
internal sealed class KeptObjects(ChartCluster cluster)
{
    /// <summary>A run that is killed leaves the annotation, which only keeps an object for longer.</summary>
    /// <param name="objects">Those that do not exist yet are not kept.</param>
    public async Task DuringAsync(IEnumerable<ClusterObject> objects, Func<Task> work, CancellationToken cancel)
    {
        List<ClusterObject> marked = [];
        foreach (var item in objects)
        {
            if (await ChangePolicyAsync(item, null, "keep", cancel))
                marked.Add(item);
        }
        try
        {
            await work();
        }
        catch (ClusterException)
        {
            await UnmarkAsync();
            throw;
        }
        await UnmarkAsync();

        async Task UnmarkAsync()
        {
            foreach (var item in marked.Where(ReleaseLosses.IsDeleted))
                await ChangePolicyAsync(item, "keep", null, cancel);
        }
    }

    private async Task<bool> ChangePolicyAsync(ClusterObject item, string? from, string? to, CancellationToken cancel)
    {
        if (await cluster.FindAsync(item, cancel) is not var (served, space, live) || live.GetAnnotation(ReleaseLosses.Policy) != from)
            return false;
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [ReleaseLosses.Policy] = to } } };
        await served.Client.MergePatchAsync(space, item.Name, patch.ToJsonString(), cancel);
        return true;
    }
}
