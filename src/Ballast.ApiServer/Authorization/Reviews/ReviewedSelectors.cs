using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Selectors;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Authorization.Reviews;

/// <summary>The selectors of an access review. What cannot be read is left out, which asks for more access, never for less.</summary>
internal sealed class ReviewedSelectors
{
    public ReviewedSelectors(JsonObject? resource)
    {
        Fields = Read(resource, "fieldSelector", raw => FieldSelector.Parse(raw).ToString(), FieldTerm);
        Labels = Read(resource, "labelSelector", raw => LabelSelector.Parse(raw).ToString(), LabelTerm);
    }

    public string Fields { get; }

    public string Labels { get; }

    public List<string> Errors { get; } = [];

    private static string? FieldTerm(JsonObject requirement) =>
        (requirement.Text("key"), requirement.Text("operator"), requirement.Strings("values").ToArray())
            is ([_, ..] key, ("In" or "NotIn") and var comparison, [var value])
        && !key.AsSpan().ContainsAny(@",=!\")
            ? new FieldRequirement(key, comparison == "In", value).ToString()
            : null;

    private static string LabelTerm(JsonObject requirement) =>
        LabelSelector.From(new JsonObject { ["matchExpressions"] = new JsonArray(requirement.DeepClone()) }).ToString();

    private static string? Attempt<T>(Func<T, string?> read, T input)
    {
        CancellationScope.ThrowIfCanceled();
        try
        {
            return read(input);
        }
        catch (StatusException)
        {
            return null;
        }
    }

    private string Read(JsonObject? resource, string name, Func<string, string> parse, Func<JsonObject, string?> term)
    {
        string?[] terms = resource.Text(name, "rawSelector") is [_, ..] raw
            ? [Attempt(parse, raw)]
            : [.. resource.Objects(name, "requirements").Select(requirement => Attempt(term, requirement))];
        var selector = string.Join(',', terms.OfType<string>());
        if (terms.Contains(null))
            Errors.Add($"spec.resourceAttributes.{name} {(selector.Length > 0 ? "partially " : "")}ignored due to parse error");
        return selector;
    }
}
