using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Selectors;
using Ballast.ApiMachinery.Serialization;
using Ballast.ApiMachinery.Validation;
using Ballast.Cel;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>
/// One of the <c>healthChecks</c> of a <see cref="ClusterFile"/>: what some objects must say before the next node is drained.
/// </summary>
/// <param name="Condition">In CEL, with the object's top-level fields as variables, as in Flux.</param>
public sealed record ObjectCheck(string ApiVersion, string Kind, string Condition)
{
    private const ulong CostLimit = 1_000_000;

    private static readonly string[] Variables = ["metadata", "spec", "status", "data"];

    /// <summary>Null for all.</summary>
    public string? Namespace { get; init; }

    /// <summary>Of labels; null for all objects.</summary>
    public string? Selector { get; init; }

    /// <summary>How long the condition may take to hold.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How long it must then go on holding. An operator may not have noticed the last host's absence yet.</summary>
    public TimeSpan StableFor { get; init; }

    /// <summary>Tells it from the file's other checks.</summary>
    internal string Key => $"{ApiVersion} {Kind} {Namespace} {Selector}: {Condition}";

    /// <summary>A clause for each object that fails.</summary>
    internal IEnumerable<string> Failures(IEnumerable<JsonObject> objects)
    {
        var program = Compile(Condition);
        return from item in objects
            let fields = Variables
                .Where(item.ContainsKey)
                .ToDictionary(name => name, name => CelValue.Of(JsonCodec.Default.SerializeToElement(item[name]), CelType.Dyn))
            let result = program.Evaluate(fields, CostLimit, CancellationToken.None).Value
            where result != CelValue.True
            let why = result == CelValue.False ? "" : $" ({(result.IsError ? result.AsError : "the result is not true or false")})"
            select $"{item.Namespace}/{item.Name}{why}".TrimStart('/');
    }

    internal static ObjectCheck From(ConfigurationField entry)
    {
        entry["namespace"].Check(name => NameRules.DnsLabel(name));
        entry["selector"].Negatable().Check(SelectorErrors);
        entry["condition"].Negatable().Check(ConditionErrors);
        var check = new ObjectCheck(
            entry["apiVersion"].Required("longhorn.io/v1beta2"),
            entry["kind"].Required("Volume"),
            entry["condition"].Required("status.phase == 'Ready'")
        );
        return check with
        {
            Namespace = entry["namespace"].Text(),
            Selector = entry["selector"].Text(),
            Timeout = entry["timeout"].UpToADay() ?? check.Timeout,
            StableFor = entry["stableFor"].UpToADay() ?? check.StableFor,
        };
    }

    private static CelProgram Compile(string condition) =>
        Variables.Aggregate(CelEnvironment.Kubernetes, (environment, name) => environment.With(name, CelType.Dyn)).Compile(condition);

    private static string[] ConditionErrors(string condition)
    {
        try
        {
            Compile(condition);
            return [];
        }
        catch (CelCompilationException invalid)
        {
            return [$"is not CEL about {string.Join(", ", Variables)}: {invalid.Message.Split('\n')[0]}"];
        }
    }

    private static string[] SelectorErrors(string selector)
    {
        try
        {
            LabelSelector.Parse(selector);
            return [];
        }
        catch (StatusException invalid)
        {
            return [$"should be a label selector like app=db: {invalid.Message}"];
        }
    }
}
