using System.Text.Json;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Admin.Status;

/// <summary>
/// How a scenario of <c>ballast drill</c> ended when it was last played. The ConfigMap <c>kube-system/ballast-drills</c> has one key for
/// each scenario, with this record as JSON.
/// </summary>
/// <param name="Scenario"><c>apiserver-killed</c>.</param>
/// <param name="Passed">Every guarantee and every limit held.</param>
/// <param name="Finished">When it ended.</param>
/// <param name="Reason">Why it failed, in one line; empty if it passed.</param>
public sealed record LastDrill(string Scenario, bool Passed, DateTimeOffset Finished, string Reason)
{
    public const string Namespace = "kube-system";
    public const string Name = "ballast-drills";

    /// <summary>The newest first. Entries that someone has damaged are left out.</summary>
    /// <param name="map">Null if no drill has run yet.</param>
    public static IReadOnlyList<LastDrill> In(V1ConfigMap? map) =>
        [.. (map?.Data?.Values ?? []).Select(Parse).OfType<LastDrill>().OrderByDescending(d => d.Finished)];

    /// <summary>Replaces the entry of this scenario and keeps the others.</summary>
    public async Task<V1ConfigMap> SaveAsync(ApiClient api, CancellationToken cancel)
    {
        var maps = api.Resources<V1ConfigMap>();
        var data = new Dictionary<string, string> { [Scenario] = JsonCodec.Web.Serialize(this) };
        try
        {
            return await maps.MergePatchAsync(Namespace, Name, new V1ConfigMap { Data = data }, cancel);
        }
        catch (HttpOperationException first) when (first.IsNotFound)
        {
            var metadata = new V1ObjectMeta { NamespaceProperty = Namespace, Name = Name };
            return await maps.CreateAsync(new() { Metadata = metadata, Data = data }, cancel);
        }
    }

    private static LastDrill? Parse(string json)
    {
        try
        {
            return JsonCodec.Web.Deserialize<LastDrill>(json) is { Scenario: not null, Reason: not null } drill ? drill : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
