using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>A pod's toleration. A field that is not set is empty.</summary>
internal sealed record Toleration(
    string Key = "",
    string Operator = "",
    string Value = "",
    string Effect = "",
    long? TolerationSeconds = null
)
{
    public static Toleration Read(JsonObject json) =>
        new(json.Text("key"), json.Text("operator"), json.Text("value"), json.Text("effect"), json.Long("tolerationSeconds"));

    /// <summary>Appends those that the pod does not have yet.</summary>
    public static void AddTo(JsonObject pod, IEnumerable<Toleration> wanted)
    {
        var spec = pod.ObjectAt("spec");
        foreach (var toleration in wanted.Except(spec.Objects("tolerations").Select(Read)).ToList())
            (spec["tolerations"] ??= new JsonArray()).AsArray().Add((JsonNode)toleration.ToJson());
    }

    /// <summary>Whether this tolerates everything that <paramref name="other"/> does, for at least as long.</summary>
    public bool Covers(Toleration other) =>
        (Key == other.Key || (Key.Length == 0 && Operator == "Exists"))
        && (Effect.Length == 0 || Effect == other.Effect)
        && (Effect != "NoExecute" || TolerationSeconds is null || other.TolerationSeconds <= TolerationSeconds)
        && (Operator == "Exists" || (other.Operator is "" or "Equal" && Value == other.Value));

    private JsonObject ToJson()
    {
        var json = new JsonObject
        {
            ["key"] = Key,
            ["operator"] = Operator,
            ["value"] = Value,
            ["effect"] = Effect,
            ["tolerationSeconds"] = TolerationSeconds,
        };
        return json.WithoutEmpty();
    }
}
