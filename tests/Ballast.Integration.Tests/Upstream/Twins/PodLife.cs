using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Ballast.Integration.Tests.Upstream.Twins;

/// <summary>Runs a pod on a twin until it is at rest, and deletes it. Writes down all that can be seen, a fact on each line.</summary>
internal sealed partial class PodLife(MachineCluster cluster, Twin twin, string name)
{
    private const int LongestFromLog = 2048;
    private const int Burst = 25;

    /// <summary>Longer than a pod pauses on its way, and short enough to look at it and delete it within a backoff of 32 s.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(14);

    private readonly List<string> _facts = [];
    private List<JsonNode> _events = []; // All that the pod had in the end.

    private string PodPath => twin.Path($"pods/{name}");

    private string Journal => twin.Node.PathOf($"/srv/twins/{name}/journal");

    public async Task<IEnumerable<string>> ObserveAsync(string spec)
    {
        await twin.Node.MustAsync($"cd /srv/twins; umask 0; mkdir {name}; : >{name}/journal");
        await cluster.CreateAsync(
            twin.Path("pods"),
            $"kind: Pod\nmetadata: {{name: {name}, labels: {{app: twin}}, finalizers: [example.com/kept]}}\n"
                + $"spec: {{nodeName: {twin.Node.Name},\n  {spec}}}"
        );
        var pod = await RestAsync();
        Flatten("at rest: status", pod["status"]);
        foreach (var container in Statuses(pod).Select(status => (string)status["name"]!))
        {
            _facts.AddRange((await LogAsync(container, "")).Select(line => $"at rest: log of {container}: {line}"));
            // The last line tells which run it is.
            _facts.Add($"at rest: previous log of {container}: {(await LogAsync(container, "&previous=true")).LastOrDefault()}");
        }
        NoteEvents("at rest", (await EventsAsync()).Where(item => !IsPastBackOff(item, pod)));
        var before = File.ReadAllLines(Journal);
        // A postStart hook runs beside its container's first steps.
        foreach (var container in before.GroupBy(line => line.Split(' ')[0]))
            _facts.Add(
                $"at rest: journal {string.Join(", ", container.OrderBy(line => line.EndsWith("postStart", StringComparison.Ordinal)))}"
            );

        Flatten("deleted: status", (await DeleteAsync())["status"]);
        _events = [.. await EventsAsync()];
        NoteEvents("deleted", _events.Where(item => $"{item["reason"]}" is not ("Unhealthy" or "BackOff" or "Pulled")));
        NoteSignals(File.ReadAllLines(Journal)[before.Length..], pod);
        await cluster.PatchAsync(PodPath, """{"metadata":{"finalizers":null}}""");
        return _facts.Select(fact => Anonymous(fact, pod));
    }

    /// <summary>Whether a line is about an event of the deletion that this twin's spam filter may have dropped.</summary>
    /// <remarks>
    /// Each failed probe, and each try to start a container, takes from the burst of an event type. One twin may have used that up by the
    /// deletion while the other has not.
    /// </remarks>
    public bool MayHaveDropped(string line) =>
        _events
            .GroupBy(item => $"{item["type"]}")
            .Where(type => type.Sum(item => (int?)item["count"] ?? 1) >= Burst)
            .Any(type => line.Contains($"deleted: event {type.Key} ", StringComparison.Ordinal));

    private static IEnumerable<JsonNode> Statuses(JsonNode pod) =>
        from list in new[] { pod["status"]!["initContainerStatuses"], pod["status"]!["containerStatuses"] }
        from status in list?.AsArray() ?? []
        select status!;

    /// <summary>On a busy machine, a start takes longer than a rest.</summary>
    private static bool IsStarting(JsonNode pod) =>
        pod["spec"]!["volumes"]!.AsArray().All(volume => (string?)volume!["secret"]?["secretName"] != "absent")
            ? Statuses(pod).All(status => (string?)status["state"]!["waiting"]?["reason"] is "ContainerCreating" or "PodInitializing")
            : pod["status"]!["startTime"] is null;

    /// <summary>Whether a container is in a crash loop that has not reached the backoff of 32 s, which follows its sixth restart.</summary>
    /// <remarks>
    /// The backoff of 16 s would pass for a rest, but can end while the pod is being looked at.
    /// A generated container that recovers does so within two restarts.
    /// </remarks>
    private static bool IsInShortBackoff(JsonNode pod) => Statuses(pod).Any(status => (int)status["restartCount"]! is > 2 and < 6);

    /// <summary>Upstream tells of a backoff only if one of its syncs falls into it, and the first ones last 1 and 2 s.</summary>
    private static bool IsPastBackOff(JsonNode item, JsonNode pod) =>
        $"{item["reason"]}" == "BackOff"
        && Statuses(pod)
            .Any(status =>
                $"{item["involvedObject"]!["fieldPath"]}".EndsWith($"{{{status["name"]}}}", StringComparison.Ordinal)
                && status["state"]!["waiting"] is null
            );

    /// <summary>Its SIGTERM comes when the grace period is over, together with that of the sidecars.</summary>
    private static bool HasEndlessHook(JsonNode container) =>
        container["lifecycle"]?["preStop"]?["exec"]?["command"]?.AsArray().Any(word => $"{word}" == $"{PodGenerator.EndlessHook}") == true;

    private static Task PauseAsync() => Task.Delay(TimeSpan.FromSeconds(0.5), TestContext.Current.CancellationToken);

    private async Task<JsonNode> RestAsync()
    {
        var (waited, unchanged, last) = (Stopwatch.StartNew(), Stopwatch.StartNew(), "");
        for (; ; await PauseAsync())
        {
            var pod = await cluster.GetAsync(PodPath);
            // Not the whole status: upstream shows a backoff only at its next sync, seconds after the container's end.
            var runs = Statuses(pod).Select(status => $"{status["restartCount"]} {status["started"]} {status["ready"]}");
            var now = $"{pod["status"]!["phase"]} {string.Join(' ', runs)} {new FileInfo(Journal).Length}";
            if (now != last || IsStarting(pod) || IsStopping(pod) || IsInShortBackoff(pod))
                (unchanged, last) = (Stopwatch.StartNew(), now);
            if (unchanged.Elapsed > Rest)
                return pod;
            Assert.True(waited.Elapsed < TwinNodes.Timeout, $"{PodPath} does not come to rest: {pod["status"]}");
        }
    }

    /// <summary>Whether a container still runs after its SIGTERM, or after its preStop hook began.</summary>
    /// <remarks>Nothing changes during its grace period. With a slow restart after it, that would pass for a rest.</remarks>
    private bool IsStopping(JsonNode pod)
    {
        var journal = File.ReadAllLines(Journal);
        foreach (var status in Statuses(pod).Where(status => status["state"]!["running"] is not null))
        {
            var container = (string)status["name"]!;
            var last = journal.LastOrDefault(line => line.StartsWith($"{container} ", StringComparison.Ordinal));
            if (last == $"{container} term" || last == $"{container} preStop")
                return true;
        }
        return false;
    }

    /// <returns>The pod as the kubelet has left it, which its finalizer keeps.</returns>
    private async Task<JsonNode> DeleteAsync()
    {
        var waited = Stopwatch.StartNew();
        var pod = await cluster.DeleteAsync(PodPath);
        for (; (int?)pod["metadata"]!["deletionGracePeriodSeconds"] != 0; pod = await cluster.GetAsync(PodPath))
        {
            foreach (var status in Statuses(pod).Where(status => status["state"]!["running"] is not null && !(bool)status["ready"]!))
                NoteUnready((string)status["name"]!, pod);
            Assert.True(waited.Elapsed < TwinNodes.Timeout, $"{PodPath} is not deleted: {pod["status"]}");
            await PauseAsync();
        }
        return pod;
    }

    /// <summary>Only a container that ignores SIGTERM lives long enough for its probe to be sure to fail.</summary>
    private void NoteUnready(string container, JsonNode pod)
    {
        var spec = pod["spec"]!["containers"]!.AsArray().FirstOrDefault(spec => (string?)spec!["name"] == container);
        if (spec?["command"]?.AsArray().Any(word => (string?)word == "ignore") == true && spec["lifecycle"] is null)
            _facts.Add($"deleted: {container} runs and is not ready");
    }

    /// <summary>Containers stop side by side, but each sidecar's signal comes after the end of those that need it.</summary>
    private void NoteSignals(string[] lines, JsonNode pod)
    {
        var awaited = pod["spec"]!["containers"]!.AsArray().Where(app => !HasEndlessHook(app!)).Select(app => $"{app!["name"]} end ");
        foreach (var container in lines.GroupBy(line => line.Split(' ')[0]))
            _facts.Add($"deleted: journal {string.Join(", ", container)}");
        foreach (var (at, term) in lines.Index().Where(line => SidecarTerm().IsMatch(line.Item)))
        {
            var ended = lines.Take(at).Where(line => awaited.Any(end => line.StartsWith(end, StringComparison.Ordinal)));
            _facts.AddRange(ended.Select(end => $"deleted: {term} follows {end}"));
        }
    }

    private async Task<string[]> LogAsync(string container, string query) =>
        (await cluster.ReadAsync($"{PodPath}/log?container={container}{query}")).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private async Task<IEnumerable<JsonNode>> EventsAsync() =>
        (await cluster.GetAsync(twin.Path($"events?fieldSelector=involvedObject.name={name}")))["items"]!.AsArray().OfType<JsonNode>();

    private void NoteEvents(string when, IEnumerable<JsonNode> events)
    {
        var facts = events.Select(item =>
            $"event {item["type"]} {item["reason"]} {item["involvedObject"]!["fieldPath"]}: {item["message"]}"
        );
        _facts.AddRange([.. facts.Where(fact => !_facts.Contains($"at rest: {fact}")).Select(fact => $"{when}: {fact}")]);
    }

    private void Flatten(string path, JsonNode? node)
    {
        switch (node)
        {
            case JsonObject fields:
                // containerd says Error if it learns of the exit before it learns of the OOM kill.
                var isKilled = (int?)fields["exitCode"] == 137 && $"{fields["reason"]}" is "OOMKilled" or "Error";
                foreach (var (key, value) in fields.Where(field => !(isKilled && field.Key == "reason")))
                    Flatten($"{path}.{key}", value);
                break;
            case JsonArray items:
                foreach (var (index, item) in items.Index())
                    Flatten(
                        $"{path}[{(item is JsonObject named ? named["name"] ?? named["type"] : null)?.ToString() ?? $"{index}"}]",
                        item
                    );
                break;
            // Where a log is cut depends on the lengths of names and addresses.
            case JsonValue when $"{node}" is { Length: LongestFromLog } log:
                _facts.Add($"{path} = a cut log that ends with {log.TrimEnd().Split('\n')[^1]}");
                break;
            case not null:
                _facts.Add($"{path} = {node.ToJsonString()}");
                break;
        }
    }

    private string Anonymous(string fact, JsonNode pod) =>
        Arbitrary()
            .Replace(fact, match => match.Groups.Values.Last(group => group.Success).Name)
            .Replace((string)pod["metadata"]!["uid"]!, "UID", StringComparison.Ordinal)
            .Replace(twin.Namespace, "NAMESPACE", StringComparison.Ordinal)
            .Replace(twin.Node.Address, "NODE_ADDRESS", StringComparison.Ordinal)
            .ReplaceLineEndings(" ");

    [GeneratedRegex(@"^sidecar\S+ term$")]
    private static partial Regex SidecarTerm();

    [GeneratedRegex(
        @"(?<TIME>\d{4}-\d\d-\d\dT[\d:.]+Z|\d{4}(?:_\d\d){5}\.\d+)|(?<POD_ADDRESS>10\.244\.\d+\.\d+)|(?<ID>\b[0-9a-f]{64}\b)"
            + @"|(?<TOKEN>kube-api-access-\w{5})|(?<ZONE>\bz[12]\b)"
    )]
    private static partial Regex Arbitrary();
}
