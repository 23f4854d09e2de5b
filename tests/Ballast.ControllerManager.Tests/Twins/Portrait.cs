using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ControllerManager.Tests.Twins;

/// <summary>Objects as lines <c>resource/name path=value</c>, without uids, times, addresses and generated names.</summary>
internal static partial class Portrait
{
    /// <summary>Recorders drop events about one object after 25, and it is chance which.</summary>
    private const int ManyEvents = 18;

    /// <returns>The lines that only one side has.</returns>
    public static List<string> Compare(IEnumerable<JsonObject> ours, IEnumerable<JsonObject> theirs, AcceptedDifferences accepted)
    {
        var talkative = Talkative(ours).Union(Talkative(theirs)).ToHashSet();
        var (left, right) = (LinesOf(ours), LinesOf(theirs));
        left.RemoveAll(right.Remove);
        return [.. left.Select(l => $"ours:   {l}").Concat(right.Select(l => $"theirs: {l}")).OrderBy(l => l[8..], StringComparer.Ordinal)];

        List<string> LinesOf(IEnumerable<JsonObject> all)
        {
            var revisions = all.Where(o => Is(o, "controllerrevisions")).ToDictionary(o => o.Name, o => $"revision {o["revision"]}");
            var events = all.Where(o => Is(o, "events") && !talkative.Contains(Subject(o))).Select(Told).Distinct();
            return
            [
                .. all.Where(o => !Is(o, "events")).SelectMany(o => Lines(o, revisions)).Concat(events).Where(l => !accepted.Covers(l)),
            ];
        }
    }

    /// <summary>The same for pods that can stand for each other.</summary>
    public static string Looks(JsonObject pod) => string.Join('\n', Lines(pod, []).Order(StringComparer.Ordinal));

    private static IEnumerable<string> Lines(JsonObject item, Dictionary<string, string> revisions)
    {
        var image = (item["spec"]?["template"]?["spec"] ?? item["spec"])?["containers"]?[0]?["image"];
        var title = Plain($"{item["kind"]}/{item.Name}") + (image is null ? "" : $"({image})");
        if ((string?)item["spec"]?["strategy"]?["type"] == "Recreate")
            title += " Recreate";
        return Leaves("", item).Select(l => $"{title} {l.Path}={Plain(revisions.GetValueOrDefault(l.Value, l.Value))}");
    }

    /// <summary>The order of a list does not count.</summary>
    private static IEnumerable<(string Path, string Value)> Leaves(string path, JsonNode? node) =>
        node switch
        {
            null => [],
            JsonObject fields => fields
                .Where(f => f.Key is not ("resourceVersion" or "managedFields"))
                .SelectMany(f => Leaves($"{path}.{f.Key}", f.Value)),
            JsonArray items => items.SelectMany(i => Leaves($"{path}[{(i as JsonObject)?["type"]}]", i)),
            // After a rollback, pods of two generations have one template, and it is chance which of them upstream replaces first.
            _ when path.EndsWith(".pod-template-generation", StringComparison.Ordinal) => [(path, "GENERATION")],
            _ => [(path, node.ToString())],
        };

    /// <summary>How often something happened, and in how many steps a ReplicaSet was scaled, depends on speed.</summary>
    private static string Told(JsonObject item)
    {
        var message = $"{item["message"]}".Replace("(combined from similar events): ", "", StringComparison.Ordinal);
        return $"event {Subject(item)} {item["source"]?["component"]} {item["type"]} {item["reason"]} "
            + Sizes().Replace(Plain(message), "");
    }

    private static IEnumerable<string> Talkative(IEnumerable<JsonObject> all) =>
        all.Where(o => Is(o, "events")).GroupBy(Subject).Where(g => g.Sum(e => e.LongAt("count") ?? 1) >= ManyEvents).Select(g => g.Key);

    private static string Subject(JsonObject item) => Plain($"{item["involvedObject"]?["kind"]}/{item["involvedObject"]?["name"]}");

    private static bool Is(JsonObject item, string resource) => (string?)item["kind"] == resource;

    private static string Plain(string text) => Chance().Replace(text, m => m.Groups.Values.Last(g => g.Success).Name.ToUpperInvariant());

    [GeneratedRegex(
        @"(?<uid>[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})|(?<time>\d{4}-\d\d-\d\dT[\d:.]+Z)"
            + @"|(?<ip>\b10(?:\.\d+){3})|(?<node>node-[abc]\b)"
            + @"|(?<hash>\b[bcdf4-9]{6,10}\b)|(?<random>(?<=-)[bcdfghjklmnpqrstvwxz24-9]{5}\b)"
    )]
    private static partial Regex Chance();

    [GeneratedRegex(@" from \d+ to \d+")]
    private static partial Regex Sizes();
}
