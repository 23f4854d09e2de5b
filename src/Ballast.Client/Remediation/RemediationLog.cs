using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using k8s.Models;

namespace Ballast.Client.Remediation;

/// <summary>An action that was allowed to begin.</summary>
/// <param name="Kind">The name of its <see cref="RemediationKind"/>.</param>
/// <param name="Target">The name of the Node or Lease.</param>
/// <param name="Time">By the clock of the host that did it.</param>
public sealed record RemediationAction(string Kind, string Target, string Reason, DateTimeOffset Time)
{
    /// <summary>In both directions, so that a clock that was far ahead once does not use up a limit until that day.</summary>
    public bool IsWithin(TimeSpan window, DateTimeOffset now) => (now - Time).Duration() < window;
}

/// <param name="Until">Null if only <c>resume</c> ends it.</param>
public sealed record RemediationPause(DateTimeOffset? Until, string Reason)
{
    public override string ToString() =>
        "paused"
        + (Until is { } until ? $" until {until.ToString("u", CultureInfo.InvariantCulture)}" : "")
        + (Reason.Length > 0 ? $" ({Reason})" : "");
}

/// <summary>The ConfigMap <c>kube-system/ballast-remediation</c>: whether self-healing is paused, and what it has done.</summary>
/// <param name="Pause">The last that was not resumed; it may have run out.</param>
/// <param name="Actions">The latest of each kind, the newest first.</param>
/// <param name="Totals">How many there have been, by kind.</param>
public sealed record RemediationLog(
    RemediationPause? Pause,
    IReadOnlyList<RemediationAction> Actions,
    IReadOnlyDictionary<string, long> Totals
)
{
    public const string Namespace = "kube-system";
    public const string Name = "ballast-remediation";

    private const int KeptOfEachKind = 20;

    private static readonly JsonCodec Json = new(
        new(JsonSerializerDefaults.Web) { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true }
    );

    public static ListScope Scope { get; } = ListScope.One(Namespace, Name);

    /// <summary>The hosts that are rebooted on purpose, each with the time until which nothing is done to it.</summary>
    public IReadOnlyDictionary<string, DateTimeOffset> Rebooting { get; init; } = new Dictionary<string, DateTimeOffset>();

    /// <summary>The jobs that are put off, or were when their host was last heard of.</summary>
    public IReadOnlyList<DeferredJob> Deferred { get; init; } = [];

    /// <summary>A damaged history counts as empty, and a damaged pause as one without an end.</summary>
    /// <param name="map">Null if nothing has happened yet.</param>
    public static RemediationLog In(V1ConfigMap? map)
    {
        var data = map?.Data ?? new Dictionary<string, string>();
        return new(
            data.TryGetValue("pause", out _) ? Parse<RemediationPause>("pause") ?? new(null, "its entry is damaged") : null,
            [.. (Parse<RemediationAction?[]>("actions") ?? []).OfType<RemediationAction>()],
            Parse<Dictionary<string, long>>("totals") ?? []
        )
        {
            Rebooting = Parse<Dictionary<string, DateTimeOffset>>("rebooting") ?? [],
            Deferred = [.. (Parse<DeferredJob?[]>("deferred") ?? []).OfType<DeferredJob>()],
        };

        T? Parse<T>(string key)
            where T : class
        {
            try
            {
                return data.TryGetValue(key, out var text) ? Json.Deserialize<T>(text) : null;
            }
            catch (JsonException)
            {
                return null;
            }
        }
    }

    public static async Task<RemediationLog> ReadAsync(ApiClient api, CancellationToken cancel) =>
        In(await api.Resources<V1ConfigMap>().FindAsync(Namespace, Name, cancel));

    /// <summary>Compare-and-swap.</summary>
    /// <param name="change">Returns null to change nothing. It runs again after a conflict.</param>
    public static Task ChangeAsync(ApiClient api, Func<RemediationLog, RemediationLog?> change, CancellationToken cancel) =>
        Retry.OnConflictAsync(
            async token =>
            {
                var maps = api.Resources<V1ConfigMap>();
                var map = await maps.FindAsync(Namespace, Name, token) ?? await CreateAsync(maps, token);
                if (change(In(map)) is not { } changed)
                    return map;
                changed.WriteTo(map.Data ??= new Dictionary<string, string>());
                return await maps.UpdateAsync(map, token);
            },
            cancel
        );

    public RemediationPause? PauseAt(DateTimeOffset now) => Pause?.Until <= now ? null : Pause;

    public IReadOnlyList<DeferredJob> DeferredAt(DateTimeOffset now) => [.. Deferred.Where(job => job.IsCurrent(now))];

    public bool IsRebooting(string host, DateTimeOffset now) => Rebooting.TryGetValue(host, out var overdue) && now < overdue;

    /// <param name="overdue">Null if it is back.</param>
    public RemediationLog WithRebooting(string host, DateTimeOffset? overdue) =>
        this with
        {
            Rebooting = Rebooting.Where(other => other.Key != host).Concat(overdue is { } time ? [new(host, time)] : []).ToDictionary(),
        };

    public bool IsExhausted(RemediationKind kind, DateTimeOffset now) =>
        Actions.Count(a => a.Kind == kind.Name && a.IsWithin(kind.Window, now)) >= kind.Limit;

    internal RemediationLog With(RemediationAction action, RemediationKind kind)
    {
        var forgotten = Actions.Where(a => a.Kind == kind.Name).Skip(Math.Max(KeptOfEachKind, kind.Limit) - 1);
        return this with
        {
            Actions = [action, .. Actions.Except(forgotten)],
            Totals = new Dictionary<string, long>(Totals) { [kind.Name] = Totals.GetValueOrDefault(kind.Name) + 1 },
        };
    }

    /// <summary>By an apply: RBAC can restrict that to one name, and a plain create not.</summary>
    private static async Task<V1ConfigMap> CreateAsync(ResourceClient<V1ConfigMap> maps, CancellationToken cancel)
    {
        var empty = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "ConfigMap",
            ["metadata"] = new JsonObject { ["name"] = Name },
        };
        await maps.ApplyAsync(Namespace, Name, empty, "ballast", dryRun: false, cancel);
        return await maps.GetAsync(Namespace, Name, cancel);
    }

    private void WriteTo(IDictionary<string, string> data)
    {
        data["actions"] = Json.Serialize(Actions);
        data["totals"] = Json.Serialize(Totals);
        if (Rebooting.Count == 0)
            data.Remove("rebooting");
        else
            data["rebooting"] = Json.Serialize(Rebooting);
        if (Deferred.Count == 0)
            data.Remove("deferred");
        else
            data["deferred"] = Json.Serialize(Deferred);
        if (Pause is null)
            data.Remove("pause");
        else
            data["pause"] = Json.Serialize(Pause);
    }
}
