using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry.Validation;
using Ballast.Cel;

namespace Ballast.ApiServer.Groups.ApiExtensions.Rules;

/// <summary>
/// Checks the rules (<c>x-kubernetes-validations</c>) of a CRD: what they say, that they compile, and that they are cheap enough.
/// </summary>
internal static class RuleChecks
{
    private const string Keyword = "x-kubernetes-validations";
    private const ulong MaxRequest = 3 * 1024 * 1024;

    /// <summary>The rules of one schema, without its parts; expressions are not compiled.</summary>
    public static void CheckFields(Field schema)
    {
        foreach (var rule in schema[Keyword].Items)
        {
            CheckText(rule);
            if (!rule["messageExpression"].IsEmpty && IsBlank(rule["messageExpression"]))
                rule["messageExpression"].Missing("messageExpression must be non-empty if specified");
            rule["reason"].OneOf("FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired");
            CheckPath(rule["fieldPath"], schema.Object!);
        }
    }

    /// <summary>Checks all rules of a resource whose schema is valid.</summary>
    public static void CheckExpressions(Field schema)
    {
        if (RuleTree.Of(SchemaReader.Read(schema.Object!)) is not { } rules)
            return;
        var count = schema.Errors.Count;
        var costs = new RuleCosts();
        Check(schema, rules, new(1, null), costs);
        costs.Check(schema);
        if (schema.Errors.Count == count)
            CheckDefaults(schema, rules);
    }

    private static void CheckText(Field rule)
    {
        var text = rule["rule"];
        var message = rule["message"];
        if (IsBlank(text))
            text.Missing("rule is not specified");
        else if (!message.IsEmpty && IsBlank(message))
            message.Invalid("must be non-empty if specified");
        else if (HasLineBreak(message.Text.Trim()))
            message.Invalid("must not contain line breaks");
        else if (HasLineBreak(text.Text.Trim()) && message.IsEmpty)
            message.Missing("message must be specified if rule contains line breaks");
    }

    private static void CheckPath(Field path, JsonObject schema)
    {
        if (path.IsEmpty)
            return;
        if (IsBlank(path))
            path.Invalid("must be non-empty if specified");
        if (HasLineBreak(path.Text))
            path.Invalid("must not contain line breaks");
        if (SchemaPath.Find(schema, path.Text) is null)
            path.Invalid("must be a valid path");
    }

    private static bool IsBlank(Field text) => string.IsNullOrWhiteSpace(text.Text);

    private static bool HasLineBreak(string text) => text.AsSpan().ContainsAny('\n', '\r');

    /// <summary>A schema's position in the schema tree.</summary>
    /// <param name="MaxCount">The maximum cardinality at this position; null if unbounded.</param>
    /// <param name="Uncorrelatable">The enclosing list whose items cannot be correlated, if any.</param>
    private sealed record Context(ulong? MaxCount, FieldPath? Uncorrelatable)
    {
        public Context Below(Schema schema, FieldPath path) =>
            new(
                MaxCount is { } count && MaxElements(schema) is { } parts ? Multiply(count, parts) : null,
                Uncorrelatable ?? (schema is { Type: "array", ListType: not "map" } ? path : null)
            );

        private static ulong? MaxElements(Schema schema)
        {
            var limit = schema switch
            {
                { Type: "object", AdditionalProperties: not null } => schema.Rules?.MaxProperties,
                { Type: "array" } => schema.Rules?.MaxItems,
                _ => 1,
            };
            return limit is { } max ? (ulong)Math.Max(0, max) : null;
        }
    }

    private static void Check(Field schema, RuleTree tree, Context context, RuleCosts costs)
    {
        var below = context.Below(tree.Schema, schema.Path);
        foreach (var (name, property) in tree.Properties)
            Check(Property(schema, name), property, below, costs);
        if (tree.Values is { } values)
            Check(schema["additionalProperties"], values, below, costs);
        if (tree.Items is { } items)
            Check(schema["items"], items, below, costs);
        if (tree.Type is not { } type)
        {
            if (!schema[Keyword].IsEmpty)
                schema.Add(
                    FieldError.Internal(
                        schema[Keyword].Path,
                        $"internal error: failed to construct type information for {Keyword} rules: "
                            + "unable to convert structural schema to CEL declarations"
                    )
                );
            return;
        }
        var maxCount = context.MaxCount ?? MaxRequest / (ulong)(type.MinJsonSize + 1);
        foreach (var (rule, field) in tree.Rules.Zip(schema[Keyword].Items))
            CheckRule(rule, field, maxCount, context.Uncorrelatable, costs);
    }

    private static void CheckRule(ValidationRule rule, Field field, ulong maxCount, FieldPath? uncorrelatable, RuleCosts costs)
    {
        if (rule.Program is { } program)
            costs.Add(field["rule"], "estimated rule cost", Multiply(program.EstimatedCost.Max, maxCount));
        else
            field.Add(FieldError.Invalid(field["rule"].Path, AsUpstreamPrintsIt(rule), rule.Problem));
        if (rule.MessageProgram is { } message)
            costs.Add(field["messageExpression"], "estimated messageExpression cost", message.EstimatedCost.Max);
        else if (rule.MessageProblem.Length > 0)
            field.Add(FieldError.Invalid(field["messageExpression"].Path, AsUpstreamPrintsIt(rule), rule.MessageProblem));
        if (!rule.UsesOldSelf && field["optionalOldSelf"].IsPresent)
            field["optionalOldSelf"].Invalid("may not be set if oldSelf is not used in rule");
        else if (rule.UsesOldSelf && uncorrelatable is not null)
            field["rule"].Invalid($"oldSelf cannot be used on the uncorrelatable portion of the schema within {uncorrelatable}");
    }

    /// <summary>A default that its own schema's rules refuse would make objects that nobody can write.</summary>
    private static void CheckDefaults(Field schema, RuleTree tree)
    {
        if (schema["default"] is { Value: { } value } field)
            foreach (var error in RuleRun.Validate(tree, value, value, field.Path))
                schema.Add(error with { IsTolerated = false });
        foreach (var (name, property) in tree.Properties)
            CheckDefaults(Property(schema, name), property);
        if (tree.Values is { } values)
            CheckDefaults(schema["additionalProperties"], values);
        if (tree.Items is { } items)
            CheckDefaults(schema["items"], items);
    }

    private static Field Property(Field schema, string name) => schema["properties"][name].At(schema.Path.Child("properties").Key(name));

    private static JsonObject AsUpstreamPrintsIt(ValidationRule rule) =>
        new()
        {
            ["Rule"] = rule.Json["rule"]?.DeepClone() ?? "",
            ["Message"] = rule.Json["message"]?.DeepClone() ?? "",
            ["MessageExpression"] = rule.Json["messageExpression"]?.DeepClone() ?? "",
            ["Reason"] = rule.Json["reason"]?.DeepClone(),
            ["FieldPath"] = rule.Json["fieldPath"]?.DeepClone() ?? "",
            ["OptionalOldSelf"] = rule.Json["optionalOldSelf"]?.DeepClone(),
        };

    private static ulong Multiply(ulong left, ulong right) => (new CelEstimate(left, left) * new CelEstimate(right, right)).Max;
}
