using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.Admin.Configuration;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Tests.Configuration;

/// <summary>The schema, the example, the writer and the reader agree.</summary>
public sealed partial class ClusterFileTextsTests
{
    private static readonly JsonNode Schema = JsonNode.Parse(ClusterFileTexts.Schema)!["else"]!;

    private static string WithAllSettings => Setting().Replace(ClusterFileTexts.Example, "");

    [Fact]
    public void The_example_is_right_as_it_is_and_with_every_setting_turned_on()
    {
        Assert.Equal((5, 0), Read(ClusterFileTexts.Example).File is var plain ? (plain.Hosts.Count, plain.Warnings.Count) : default);
        Assert.Equal((6, 0), Read(WithAllSettings).File is var whole ? (whole.Hosts.Count, whole.Warnings.Count) : default);
    }

    [Fact]
    public void The_schema_has_the_fields_that_the_reader_asks_for_and_the_example_shows_those_for_machines()
    {
        var fields = FieldsOf(Read(WithAllSettings).Root, Schema).ToList();
        Assert.All(fields, field =>
            Assert.Equal(Names(field.Schema).Order(StringComparer.Ordinal), Asked(field.Place).Keys.Order(StringComparer.Ordinal))
        );
        Assert.Equal(
            Names(Schema)
                .Where(name => !$"{Schema["properties"]![name]!["description"]}".StartsWith("Only for", StringComparison.Ordinal))
                .Order(),
            fields[0].Place.Value!.AsObject().Select(field => field.Key).Order()
        );
    }

    [Fact]
    public void The_reader_takes_each_choice_bound_and_default_of_the_schema()
    {
        foreach (var (name, field) in Schema["properties"]!.AsObject())
        {
            foreach (
                var value in field!["enum"]?.AsArray().OfType<JsonNode>()
                    ?? new[] { field["minimum"], field["maximum"], field["default"] }.OfType<JsonNode>()
            )
                Read($"{name}: {value}", ClusterFileUse.Laboratory);
            if (field["maximum"] is { } most)
                Assert.Throws<ClusterException>(() => Read($"{name}: {(int)most + 1}", ClusterFileUse.Laboratory));
        }
        Assert.Equal(
            Enum.GetValues<ClusterFileRole>().Select(role => (Read(ClusterFileTexts.Example).File.Hosts[0] with { Role = role }).RoleName),
            Schema["properties"]!["hosts"]!["items"]!["properties"]!["role"]!["enum"]!.AsArray().Select(role => $"{role}")
        );
    }

    [Theory]
    [InlineData("name: prod")]
    [InlineData("")]
    public void What_is_written_reads_back_the_same(string name)
    {
        var file = Read(WithAllSettings.Replace("name: prod", name, StringComparison.Ordinal)).File;
        var text = ClusterFileWriter.Write(file);
        var again = Read(text).File;
        Assert.Equal(file.Cluster.Render(), again.Cluster.Render());
        Assert.Equal(file.Hosts.Select(Describe), again.Hosts.Select(Describe));
        Assert.Equal((file.EncryptSecrets, file.Backups.Target), (again.EncryptSecrets, again.Backups.Target));
        Assert.Equal(text, ClusterFileWriter.Write(again));

        static string Describe(ClusterFileHost host) =>
            $"{host.Name} {host.Address} {host.Role} {string.Join(',', host.NodeLabels)} "
            + string.Join(',', host.Taints?.Select(ClusterFileHost.TextOf) ?? ["-"]);
    }

    private static (ClusterFile File, ConfigurationField Root) Read(string text, ClusterFileUse use = ClusterFileUse.Machines)
    {
        var source = ConfigurationFile.Parse(text, "cluster.yaml");
        return (ClusterFile.Read(source, "/", use), source.Documents[0]);
    }

    private static IEnumerable<string> Names(JsonNode schema) => schema["properties"]!.AsObject().Select(field => field.Key);

    /// <summary>Every place of a file that has fields of ours, with its part of the schema.</summary>
    private static IEnumerable<(ConfigurationField Place, JsonNode Schema)> FieldsOf(ConfigurationField place, JsonNode schema) =>
        schema["properties"] is JsonObject known
            ? Asked(place)
                .Where(field => known.ContainsKey(field.Key))
                .SelectMany(field => FieldsOf(field.Value, known[field.Key]!))
                .Prepend((place, schema))
        : schema["items"] is { } item ? place.Items().SelectMany(inner => FieldsOf(inner, item))
        : schema["additionalProperties"] is { } entry ? place.Entries().SelectMany(inner => FieldsOf(inner.Value, entry))
        : [];

    /// <summary>Not by the indexer, which would count as asking.</summary>
    private static Dictionary<string, ConfigurationField> Asked(ConfigurationField place) =>
        (Dictionary<string, ConfigurationField>)
            typeof(ConfigurationField).GetField("_fields", BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(place)!;

    [GeneratedRegex("^# ", RegexOptions.Multiline)]
    private static partial Regex Setting();
}
