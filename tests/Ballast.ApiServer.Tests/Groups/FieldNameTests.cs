using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.Groups;

namespace Ballast.ApiServer.Tests.Groups;

/// <summary>
/// Strategies and plugins name fields by string, and a field that is misspelt reads as absent. These tests read their sources, and look up
/// each run of names, like <c>spec["template"].Text("spec", "nodeName")</c>, in the schemas of the kinds that the file is about.
/// </summary>
public sealed partial class FieldNameTests
{
    // Paths that only upstream's errors have, keys of maps, and fields of documents that have no schema.
    private static readonly string[] NoFields =
    [
        "persistentvolumesource",
        "resources.containers",
        "storage",
        "password",
        "username",
        "range",
        "holder",
        "convertedObjects",
        "result.message",
        "result.status",
    ];

    // These read their settings too.
    private static readonly string[] Configured = ["Configuration.cs", "EventRateLimit.cs", "ImagePolicyWebhook.cs", "PodNodeSelector.cs"];

    private static readonly string[] Kinds = [.. SchemaCatalog.BuiltIn.Names.Where(name => SchemaCatalog.BuiltIn[name].Kinds.Count > 0)];

    public static TheoryData<string> Folders =>
        [
            .. Directory.GetDirectories(Source("Ballast.ApiServer/Groups")).Select(d => "Ballast.ApiServer/Groups/" + Path.GetFileName(d)),
            "Ballast.ApiServer/Admission/Plugins",
            "Ballast.ApiServer/Admission/Policies",
            "Ballast.ApiServer/Authorization/Node",
            "Ballast.ApiServer/Authorization/Rbac",
            "Ballast.ApiServer/Bootstrap",
            "Ballast.ApiServer/CustomResources",
            "Ballast.ApiServer/FlowControl",
            "Ballast.ApiServer/Registry",
            "Ballast.ApiMachinery/ResourceQuotas",
        ];

    [Theory]
    [MemberData(nameof(Folders))]
    public void Every_path_in_the_sources_is_one_of_the_schemas(string folder)
    {
        var types = TypesOf(folder.Split('/') is [_, "Groups", var group] ? group : null);
        var files = Directory.GetFiles(Source(folder), "*.cs", SearchOption.AllDirectories);
        Assert.NotEmpty(files);
        var unknown = files
            .Where(file => !Configured.Any(name => file.EndsWith(name, StringComparison.Ordinal)))
            .SelectMany(file => Unknown(File.ReadAllText(file), types).Select(path => $"{Path.GetFileName(file)}: {path}"))
            .ToList();
        Assert.True(unknown.Count == 0, string.Join('\n', unknown));
    }

    [Theory]
    [InlineData("""spec["template"]["spec"].Object.Text("nodeName")""", "")]
    [InlineData("""spec["replica"].NonNegative()""", "replica")]
    [InlineData("""spec["containerPort"].Port()""", "containerPort")]
    [InlineData("""document.Text("template", "spec")""", "template.spec")]
    [InlineData("""old.Object("spec", "template")?.SetDefault("paused", false)""", "spec.template.paused")]
    [InlineData("""foreach (var f in (ReadOnlySpan<string>)["hostPID", "hostIpc"]) pod[f].Required();""", "hostIpc")]
    public void A_misspelt_or_misplaced_field_is_found(string source, string path) =>
        Assert.Equal(path, string.Join(' ', Unknown(source, TypesOf("Apps"))));

    [Fact]
    public void Every_gated_field_is_one_of_its_resource_and_every_gate_is_listed()
    {
        var features = BuiltIns
            .All.SelectMany(resource => KnownFeatures.Of(resource.Resource).Select(feature => (resource, feature)))
            .ToList();
        foreach (var (resource, feature) in features)
        {
            var schema = resource.Versions.Single(v => v.Name == resource.StorageVersion).Schema;
            Assert.All(feature.Fields, field => Assert.True(Leads(schema, field.Path), $"{resource.Kind}: {string.Join('.', field.Path)}"));
        }
        Assert.Equal(
            KnownFeatures.OffByDefault.Concat(KnownFeatures.OnByDefault).Concat(KnownFeatures.NeverOn).Order(),
            features
                .Select(f => f.feature.Gate)
                .Union([
                    KnownFeatures.ConstrainedImpersonation,
                    KnownFeatures.Http2Mitigation,
                    KnownFeatures.UnsafeDeletion,
                    KnownFeatures.WatchListCompression,
                ])
                .Order()
        );

        static bool Leads(Schema? schema, string[] path) =>
            schema is not null
            && path switch
            {
                [] => true,
                ["*", .. var rest] => Leads(schema.Items ?? schema.AdditionalProperties, rest),
                [var step, .. var rest] => step.Split('|').All(name => Leads(schema.Properties.GetValueOrDefault(name), rest)),
            };
    }

    /// <summary>Without one, its objects would have no protobuf form, and be stored as they were sent.</summary>
    [Fact]
    public void Every_stable_kind_has_a_line_in_the_table_of_fields() =>
        Assert.All(BuiltIns.All, resource =>
            Assert.All(resource.Versions, v =>
                Assert.NotNull(ProtobufKind.Find(new GroupVersionKind(resource.Group, v.Name, resource.Kind)))
            )
        );

    private static string Source(string folder, [CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "../../../src", folder));

    private static IEnumerable<string> Unknown(string source, HashSet<Schema> types)
    {
        var specs = types.Select(type => type.Properties.GetValueOrDefault("spec")).OfType<Schema>().ToList();
        var runs = Run().Matches(source).Select(run => (Start: run.Groups["start"].Value, Path: NamesIn(run)));
        var listed = Loop()
            .Matches(source)
            .Where(loop =>
                Regex.IsMatch(source, $@"\[{loop.Groups["item"]}\]|\.(Objects?|Has|Node|Text|CarryOver)\({loop.Groups["item"]}\b")
            )
            .SelectMany(NamesIn)
            .Select(name => (Start: "", Path: (string[])[name]));
        return runs.Concat(listed)
            .Where(run => !StartsOf(run.Start).Any(type => type.Properties.ContainsKey(run.Path[0]) && Leads(type, run.Path)))
            .Select(run => string.Join('.', run.Path))
            .Except(NoFields);

        IEnumerable<Schema> StartsOf(string variable) =>
            variable switch
            {
                "document" => types.Where(type => type.Kinds.Count > 0),
                "spec" => specs,
                _ => types,
            };

        static string[] NamesIn(Match match) => [.. match.Groups["name"].Captures.Select(name => name.Value)];

        static bool Leads(Schema type, string[] path) =>
            path.Aggregate((Schema?)type, (at, name) => (at?.Items ?? at)?.Field(name)) is not null;
    }

    /// <summary>The types that the kinds of a folder below <c>Groups</c> consist of; null for those of all kinds.</summary>
    private static HashSet<Schema> TypesOf(string? folder)
    {
        string[] groups = folder switch
        {
            null => [],
            "Core" => ["core", "networking", "policy", "v1.Status"],
            "Events" => ["core", "events"],
            "StorageMigration" => ["apiserverinternal", "storagemigration"],
            _ => [folder],
        };
        var types = new HashSet<Schema>();
        foreach (
            var kind in Kinds.Where(k => folder is null || groups.Any(g => $"{k}.".Contains($".{g}.", StringComparison.OrdinalIgnoreCase)))
        )
            Add(SchemaCatalog.BuiltIn[kind]);
        return types;

        void Add(Schema? schema)
        {
            if (schema is null || !types.Add(schema.Target))
                return;
            foreach (var inner in schema.Properties.Values.Append(schema.Items).Append(schema.AdditionalProperties))
                Add(inner);
        }
    }

    [GeneratedRegex(
        """
            (?:\b(?<start>\w+)|[\])!?])
            (?:[?!]?(?: \["(?<name>\w+)"\]
              | \.(?:Node|Objects?|Text|Long|Bool|Strings|Count|Has|(?:Object|Strings?|Long|Bool)At)\(\s*"(?<name>\w+)"(?:,\s*"(?<name>\w+)")*\s*\)
              | \.(?:SetDefault|SetWhereZero|CarryOver|Remove|UniqueItems)\("(?<name>\w+)" ))+
            """,
        RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex Run();

    [GeneratedRegex("""var (?<item>\w+) in \((?:ReadOnlySpan<string>|string\[\])\)\s*\[(?:\s*"(?<name>\w+)",?)+\s*\]""")]
    private static partial Regex Loop();
}
