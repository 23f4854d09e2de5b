using System.Text.Json;
using Ballast.Admin;
using Ballast.ApiMachinery.Serialization;
using Ballast.Apply.Facts;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Apply.Agent;

/// <summary>Adds a run to the ConfigMap <c>kube-system/ballast-apply</c>. The lock of <c>apply</c> keeps other writers away.</summary>
internal sealed record RecordApply(AppliedFile Run) : Request<bool>
{
    private const string Namespace = "kube-system";
    private const string Name = "ballast-apply";
    private const string Key = "history";
    private const int MostKept = 100;

    private static readonly JsonCodec Json = new(
        new(JsonSerializerDefaults.Web)
        {
            RespectNullableAnnotations = true,
            RespectRequiredConstructorParameters = true,
            Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        }
    );

    /// <summary>The oldest first.</summary>
    public static async Task<IReadOnlyList<AppliedFile>> HistoryAsync(ApiClient api, ISteps steps, CancellationToken cancel)
    {
        List<AppliedFile?> runs = [];
        foreach (var line in await LinesAsync(api, cancel))
        {
            try
            {
                runs.Add(Json.Deserialize<AppliedFile>(line));
            }
            catch (JsonException damaged)
            {
                steps.Warn($"a line of the ConfigMap {Namespace}/{Name} is ignored: {damaged.Message}");
            }
        }
        return [.. runs.OfType<AppliedFile>()];
    }

    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var lines = (await LinesAsync(api, cancel)).Union([Json.Serialize(Run)]).TakeLast(MostKept);
        var map = new V1ConfigMap
        {
            Metadata = new() { Name = Name, NamespaceProperty = Namespace },
            Data = new Dictionary<string, string> { [Key] = string.Join('\n', lines) + "\n" },
        };
        var maps = api.Resources<V1ConfigMap>();
        await Retry.IdempotentAsync(
            async () =>
                await (
                    await maps.FindAsync(Namespace, Name, cancel) is null
                        ? maps.CreateAsync(map, cancel)
                        : maps.MergePatchAsync(Namespace, Name, map, cancel)
                ),
            cancel
        );
        return true;
    }

    /// <summary>As they are: a later build may have written more than this one knows.</summary>
    private static async Task<string[]> LinesAsync(ApiClient api, CancellationToken cancel) =>
        (await api.Resources<V1ConfigMap>().FindAsync(Namespace, Name, cancel))?.Data?.TryGetValue(Key, out var text) == true
            ? text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            : [];
}
