using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.Integration.Tests.Ageing;

/// <summary>Finds the times, counts and quantities of a document by its schema, also those that are not set.</summary>
internal static class ExtremeValues
{
    private static readonly JsonNode[] Counts = [int.MaxValue, int.MaxValue, int.MaxValue - 1, 10_000_000, 65535, 0, -1, int.MinValue];
    private static readonly JsonNode[] Longs = [long.MaxValue, long.MaxValue, long.MinValue, 1L << 32, 1L << 39, int.MaxValue, 0, -1];
    private static readonly JsonNode[] Quantities =
    [
        "0",
        "1n",
        "-1",
        "8Ei",
        "9223372036854775807",
        "9223372036854775807m",
        "1e30",
        "1e300",
    ];
    private static readonly JsonNode[] Shares = [int.MaxValue, 0, "0%", "100%", "2147483647%", "99999999999999999999%"];
    private static readonly JsonNode[] Times =
    [
        "0000-01-01T00:00:00.000000Z",
        "0001-01-01T00:00:01.000000Z",
        "0001-01-01T00:00:01.000000+14:00",
        "1969-12-31T23:59:59.000000Z",
        "2400-01-01T00:00:00.000000Z",
        "9999-12-31T23:59:59.999999Z",
        "9999-12-31T23:59:59.999999-14:00",
    ];

    /// <summary>Gives a share of the fields an extreme value, one at a time, and takes back each that is not accepted.</summary>
    /// <returns>What was accepted.</returns>
    public static async Task<List<string>> PutIntoAsync(
        JsonObject document,
        Schema schema,
        double share,
        Random random,
        Func<Task<bool>> isAccepted
    )
    {
        var fields = FieldsOf(document, schema).ToArray();
        random.Shuffle(fields);
        var accepted = new List<string>();
        foreach (var (owner, name, values) in fields.Take(1 + (int)(fields.Length * share)))
        {
            var old = owner[name];
            owner[name] = values[random.Next(values.Length)].DeepClone();
            if (await isAccepted())
                accepted.Add($"{name}={owner[name]}");
            else if (old is null)
                owner.Remove(name);
            else
                owner[name] = old;
        }
        return accepted;
    }

    private static IEnumerable<(JsonObject Owner, string Name, JsonNode[] Values)> FieldsOf(JsonNode? node, Schema? schema) =>
        node switch
        {
            JsonArray items => items.SelectMany(item => FieldsOf(item, schema?.Items)),
            JsonObject owner when schema is not null => schema
                .Properties.Keys.Union(owner.Select(field => field.Key))
                .Except(["metadata", "priority"]) // No pod can be made from a template with a priority.
                .SelectMany(name =>
                    ValuesOf(schema.Field(name)) is { } values ? [(owner, name, values)] : FieldsOf(owner[name], schema.Field(name))
                ),
            _ => [],
        };

    private static JsonNode[]? ValuesOf(Schema? schema) =>
        schema switch
        {
            { Format: "date-time" } => Times,
            { Format: "int32" } => Counts,
            { Format: "int64" } => Longs,
            not null when schema.Name.EndsWith("Quantity", StringComparison.Ordinal) => Quantities,
            { IntOrString: true } or { Format: "int-or-string" } => Shares,
            _ => null,
        };
}
