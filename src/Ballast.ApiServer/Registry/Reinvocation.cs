using System.Text.Json.Nodes;

namespace Ballast.ApiServer.Registry;

/// <summary>
/// If a webhook or a policy changes an object, mutating admission runs a second time. Built-in plugins all run again. A webhook or policy
/// does only if it asks for that, and the object is no longer as it left it.
/// </summary>
internal sealed class Reinvocation
{
    private readonly Dictionary<string, JsonNode?> _left = [];

    public bool IsNeeded { get; set; }

    public bool IsSecondRound { get; set; }

    public bool ShouldInvoke(string mutator, JsonObject? document) =>
        !IsSecondRound || (_left.TryGetValue(mutator, out var left) && !JsonNode.DeepEquals(left, document));

    public void InvokeAgainIfChanged(string mutator, JsonObject? document) => _left[mutator] = document?.DeepClone();
}
