using System.Text.Json.Nodes;
using Ballast.Admin.Configuration;
using Ballast.Apply.AddOns;
using Ballast.Apply.Charts;
using Ballast.ComponentBase.Processes;
using Ballast.Testing;

namespace Ballast.Apply.Tests.Charts;

/// <summary>A chart gets the same from the <c>values</c> of the cluster's file as from <c>helm --values</c> with the same lines.</summary>
public sealed class ValuesTests : IDisposable
{
    private static readonly string[] Plain =
        "0 7 -1 0644 089 0x1F 0o17 0b11 1_000 1.10 1e3 .5 12e4567 9007199254740993 123456789012345678901234 12:30:45 2001-12-14 no On y ~ null a=b 1.2.3 [] {}".Split();

    private static readonly string[] InQuotes =
    [
        .. Plain,
        .. @"\n \r \t \N \L \P \_ \e \0 \x7f \uFEFF \"" \\ ' # : - ? * & ! % @ ` | > , << --- ... {{ ä 🚢".Split(),
        " ",
        "  ",
    ];

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Random_values_reach_Helm_as_they_were_written()
    {
        Assert.SkipWhen(InstalledPrograms.Find("helm") is null, "this needs helm");
        var random = new Random(Seed.OfThisRun());
        var lines = string.Concat(Enumerable.Range(0, 1000).Select(i => $"    k{i}: [{Value(depth: 2)}]\n"));
        Write("app/Chart.yaml", "{apiVersion: v2, name: app, version: 1.0.0}");
        Write("app/templates/a.yaml", "values: {{ toJson .Values | b64enc }}");
        var file = ClusterFile.Read(
            Write("cluster.yaml", $"charts:\n- name: app\n  chart: app\n  values:\n{lines}"),
            ClusterFileUse.Laboratory
        );
        using var store = new ChartStore([], archives: null);

        var ours = await SeenAsync(await store.ArgumentsAsync(Chart.Read(file.Charts[0]), Cancel));

        var plain = await SeenAsync([file.Charts[0].Chart, "--values", Write("values.yaml", lines)]);
        Assert.Equal(1000, plain.Count);
        Assert.All(plain, field => Assert.Equal(field.Value!.ToJsonString(), ours[field.Key]!.ToJsonString()));

        string Quoted() => $"\"{string.Concat(random.GetItems(InQuotes, random.Next(5)))}\"";

        string Value(int depth) =>
            random.Next(depth > 0 ? 4 : 2) switch
            {
                0 => Plain[random.Next(Plain.Length)],
                1 => Quoted(),
                2 => $"[{Value(depth - 1)}, {Value(depth - 1)}]",
                _ => $"{{{Quoted()}: {Value(depth - 1)}}}",
            };

        async Task<JsonObject> SeenAsync(string[] arguments)
        {
            var rendered = ClusterObject.In(await (await store.HelmAsync(Cancel)).RunAsync(["template", .. arguments], Cancel), "");
            return JsonNode.Parse(Convert.FromBase64String($"{rendered[0].Document["values"]}"))!.AsObject();
        }
    }

    [Theory]
    [InlineData("\"*hunter2\"", "unknown anchor '", "hunter2")]
    [InlineData("\"{{hunter2}}\"", "invalid map key: ", "hunter2")]
    [InlineData("\"hunter2pw\"", "redis://", "hunter2pw")]
    [InlineData("\"hunter2pw\"", "bad: ", "aHVudGVyMnB3")]
    [InlineData("12345678", "bad: ", "1.2345678e+07")]
    public void An_error_shows_no_value_in_the_forms_that_templates_give_it(string json, string before, string shown) =>
        Assert.Equal($"{before}(hidden)", new Chart(new("a", "a", "a"), [], $"{{\"p\": {json}}}", []).WithoutValues(before + shown));

    private string Write(string name, string text)
    {
        var path = Path.Join(_folder.Path, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }
}
