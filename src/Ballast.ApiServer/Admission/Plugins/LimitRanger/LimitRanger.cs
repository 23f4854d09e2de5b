using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Quantities;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Caching;

namespace Ballast.ApiServer.Admission.Plugins.LimitRanger;

/// <summary>
/// Containers without requests and limits get the namespace's, and nothing may be smaller or larger than its LimitRanges say.
/// </summary>
internal sealed class LimitRanger(AdmissionObjects objects, TimeProvider time) : IMutatingAdmission, IValidatingAdmission
{
    private const string Annotation = "kubernetes.io/limit-ranger";
    private static readonly GroupResource LimitRanges = new("", "limitranges");
    private static readonly TimeSpan BetweenLiveLookups = TimeSpan.FromSeconds(30);

    private readonly ExpiringCache<bool> _lookedUp = new(capacity: 10_000, time);

    public string Name => "LimitRanger";

    public bool Handles(AdmissionOperation operation) => operation is AdmissionOperation.Create or AdmissionOperation.Update;

    public async ValueTask AdmitAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        // A resize gets no defaults: one that changed the QoS class, or more than CPU and memory, would have it refused.
        if (!attributes.Is("", "pods") || attributes.Operation != AdmissionOperation.Create)
            return;
        var pod = attributes.Document!;
        foreach (var limits in await LimitsAsync(attributes, cancel))
        {
            var set = limits
                .Where(l => l.StringAt("type") == "Container")
                .SelectMany(item => ApplyDefaults(pod.ObjectAt("spec"), item))
                .ToArray();
            if (set.Length > 0)
                pod.Metadata.ObjectAt("annotations")[Annotation] = "LimitRanger plugin set: " + string.Join("; ", set);
        }
    }

    public async ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        var isPod = attributes.Is("", "pods", attributes.Operation == AdmissionOperation.Create ? "" : "resize");
        if ((!isPod && !attributes.Is("", "persistentvolumeclaims")) || attributes.Document is not { IsBeingDeleted: false } document)
            return;
        var spec = document["spec"] as JsonObject ?? [];
        foreach (var limits in await LimitsAsync(attributes, cancel))
        {
            var errors = limits
                .SelectMany(item => isPod ? CheckPod(spec, attributes.Old?["spec"] as JsonObject, item) : CheckClaim(spec, item))
                .Distinct()
                .ToArray();
            if (errors.Length > 0)
                throw attributes.Forbid(errors.Length == 1 ? errors[0] : $"[{string.Join(", ", errors)}]");
        }
    }

    /// <summary>
    /// A manifest may create a namespace, its LimitRange and a pod within milliseconds, each on another server. So, as upstream, the cache
    /// is not believed the first time that it has none.
    /// </summary>
    private async ValueTask<IEnumerable<JsonObject[]>> LimitsAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        var ns = attributes.Request.Namespace;
        var ranges = await objects.ListAsync(LimitRanges, ns, cancel);
        if (ranges.Count == 0 && !_lookedUp.TryGet(ns, out _))
        {
            ranges = await objects.ListAsync(LimitRanges, ns, cancel, ReadConsistency.Linearizable);
            if (ranges.Count == 0)
                _lookedUp.Set(ns, true, BetweenLiveLookups);
        }
        return ranges.Select(range => PodReferences.Items(range["spec"] as JsonObject ?? [], "limits").ToArray());
    }

    /// <summary>Returns what was set, for the annotation.</summary>
    private static IEnumerable<string> ApplyDefaults(JsonObject spec, JsonObject item) =>
        PodReferences
            .Items(spec, "containers")
            .SelectMany(c => ApplyDefaults(c, "container", item))
            .Concat(PodReferences.Items(spec, "initContainers").SelectMany(c => ApplyDefaults(c, "init container", item)));

    private static IEnumerable<string> ApplyDefaults(JsonObject container, string title, JsonObject item)
    {
        var resources = container.ObjectAt("resources");
        var name = container.StringAt("name");
        var requests = Merge(resources, "requests", item["defaultRequest"] as JsonObject ?? []);
        if (requests.Length > 0)
            yield return $"{string.Join(", ", requests)} request for {title} {name}";
        var limits = Merge(resources, "limits", item["default"] as JsonObject ?? []);
        if (limits.Length > 0)
            yield return $"{string.Join(", ", limits)} limit for {title} {name}";
    }

    private static string[] Merge(JsonObject resources, string field, JsonObject defaults) =>
        [
            .. defaults
                .Where(d => resources.ObjectAt(field).SetDefault(d.Key, d.Value!.DeepClone()))
                .Select(d => d.Key)
                .Order(StringComparer.Ordinal),
        ];

    private static IEnumerable<string> CheckPod(JsonObject spec, JsonObject? old, JsonObject item) =>
        item.StringAt("type") switch
        {
            "Container" => CheckContainers(spec, old, item),
            "Pod" => CheckChanges(item, spec, old, PodAmounts.Of),
            _ => [],
        };

    private static IEnumerable<string> CheckContainers(JsonObject spec, JsonObject? old, JsonObject item)
    {
        var before = Containers(old ?? []).ToLookup(c => c.StringAt("name"));
        return Containers(spec).SelectMany(c => CheckChanges(item, c, before[c.StringAt("name")].FirstOrDefault(), ResourceAmounts.Of));

        static IEnumerable<JsonObject> Containers(JsonObject pod) =>
            PodReferences.Items(pod, "containers").Concat(PodReferences.Items(pod, "initContainers"));
    }

    /// <summary>A pod may be older than the range, so a resize is checked only for the resources that it changes.</summary>
    private static IEnumerable<string> CheckChanges(
        JsonObject item,
        JsonObject owner,
        JsonObject? old,
        Func<JsonObject, string, Dictionary<string, Quantity>> amountsOf
    )
    {
        var requests = amountsOf(owner, "requests");
        var limits = amountsOf(owner, "limits");
        if (old is null)
            return LimitRangeItem.Check(item, requests, limits, _ => true);
        var changed = Changed(requests, amountsOf(old, "requests")).Concat(Changed(limits, amountsOf(old, "limits"))).ToHashSet();
        return LimitRangeItem.Check(item, requests, limits, changed.Contains);

        static IEnumerable<string> Changed(Dictionary<string, Quantity> now, Dictionary<string, Quantity> before) =>
            now.Except(before).Concat(before.Except(now)).Select(amount => amount.Key);
    }

    private static IEnumerable<string> CheckClaim(JsonObject spec, JsonObject item) =>
        item.StringAt("type") != "PersistentVolumeClaim"
            ? []
            : LimitRangeItem.Check(item, ResourceAmounts.Of(spec, "requests"), null, _ => true);
}
