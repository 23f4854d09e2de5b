using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Quantities;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>A pod's <c>spec.resources</c> (KEP-2837). Quotas and the scheduler count them in place of its containers'.</summary>
internal static class PodLevelResources
{
    /// <summary>A pod with limits requests what its containers request, or else its limit.</summary>
    public static void DefaultRequests(JsonObject spec)
    {
        if (ResourceAmounts.Of(spec, "limits").Count > 0)
            CompleteRequests(spec);
    }

    /// <summary>A pod with any request or limit of its own gets all that follow from its containers.</summary>
    public static void Complete(JsonObject spec)
    {
        if (!AreSet(spec))
            return;
        var limits = ResourceAmounts.OfPod(spec, "limits");
        foreach (var (name, amount) in limits.Where(limit => IsHugePages(limit.Key) && !spec.Has("resources", "requests", limit.Key)))
            SetDefault(spec, "limits", name, amount);
        CompleteRequests(spec);
        List<JsonObject> containers = [.. spec.Objects("containers"), .. spec.Objects("initContainers")];
        foreach (var (name, request) in ResourceAmounts.Of(spec, "requests"))
        {
            if (limits.TryGetValue(name, out var together) && containers.TrueForAll(c => c.Has("resources", "limits", name)))
                SetDefault(spec, "limits", name, together > request ? together : request);
        }
    }

    public static bool AreSet(JsonObject? spec) =>
        spec.Object("resources", "requests")?.Count > 0 || spec.Object("resources", "limits")?.Count > 0;

    public static void Check(Field spec)
    {
        var resources = spec["resources"];
        if (resources.IsEmpty)
            return;
        ResourceRequirements.Check(resources);
        if (!resources["claims"].IsEmpty)
            resources["claims"].Forbidden("claims may not be set for Resources at pod-level");
        foreach (var (name, amount) in resources["limits"].Entries.Concat(resources["requests"].Entries))
        {
            if (name is not ("cpu" or "memory") && !IsHugePages(name))
                amount.Add(FieldError.NotSupported(amount.Path, name, ["cpu", "hugepages-", "memory"]));
        }
        CheckRequestsCoverContainers(spec);
        CheckLimitsCoverContainers(spec);
    }

    private static void CompleteRequests(JsonObject spec)
    {
        var ofContainers = ResourceAmounts.OfPod(spec, "requests").Where(request => request.Key is "cpu" or "memory");
        foreach (var (name, amount) in ofContainers.Concat(ResourceAmounts.Of(spec, "limits")))
            SetDefault(spec, "requests", name, amount);
    }

    private static void SetDefault(JsonObject spec, string list, string name, Quantity amount) =>
        spec.ObjectAt("resources").ObjectAt(list).SetDefault(name, amount.ToString());

    private static bool IsHugePages(string name) => name.StartsWith("hugepages-", StringComparison.Ordinal);

    private static void CheckRequestsCoverContainers(Field spec)
    {
        var own = ResourceAmounts.Of(spec.Object!, "requests");
        var needed = ResourceAmounts.OfPod(spec.Object!, "requests");
        foreach (var (name, request) in spec["resources"]["requests"].Entries)
        {
            if (needed.TryGetValue(name, out var sum) && own.GetValueOrDefault(name) < sum)
                request.Invalid($"must be greater than or equal to aggregate container requests of {sum}");
        }
    }

    private static void CheckLimitsCoverContainers(Field spec)
    {
        var own = ResourceAmounts.Of(spec.Object!, "limits");
        foreach (var (index, container) in spec["containers"].Items.Index())
        foreach (var (name, limit) in ResourceAmounts.Of(container.Object ?? [], "limits"))
        {
            if (!own.TryGetValue(name, out var most) || limit <= most)
                continue;
            var path = spec["resources"]["containers"].Path.Index(index).Key(name).Child("limits");
            spec.Add(FieldError.Invalid(path, limit.ToString(), $"must be less than or equal to pod limits of {most}"));
        }
    }
}
