using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Validation;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.Testing.Files;

namespace Ballast.ComponentBase.Tests.Configuration;

public sealed class ConfigurationFileTests : IDisposable
{
    private const string Head = "apiVersion: test/v1\nkind: Settings\n";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("size: 3\nenabled: False\nname: 1.10\n---\n")]
    [InlineData("size: '3'\nenabled: \"false\"\nname: '1.10'\n...\n")]
    [InlineData("<<: {size: 3, enabled: true}\nenabled: no\nname: 1.10\nparts:\nperiod: ''")]
    [InlineData("size: 3 # three\r\nenabled: off\r\nlabels: {a: &n 1.10}\r\nname: *n\r\n---\r\n# end\r\n")]
    public void Spellings_mean_the_same(string text)
    {
        var read = Read(Head + text);
        Assert.Equal((3, false, "1.10"), (read.Size, read.Enabled, read.Name));
    }

    [Theory]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16", false)]
    [InlineData("utf-16BE", true)]
    [InlineData("utf-16BE", false)]
    [InlineData("utf-32", true)]
    public void Encodings_mean_the_same(string name, bool hasMark)
    {
        var path = Path.Combine(_folder.FullName, "f");
        File.WriteAllBytes(path, Encoding.GetEncoding(name).GetBytes($"{(hasMark ? "\uFEFF" : "")}name: Zürich\r\n{Head}"));
        Assert.Equal("Zürich", Read(ConfigurationFile.Read(path)).Name);
    }

    [Theory]
    [InlineData("name: a\nparts: [{name: b}\nsize: 5", "line 4: parts: not valid YAML: the [ is never closed: add a ]")]
    [InlineData("names: [1\nsize: 5\n", "line 3: names: not valid YAML: the [ is never closed: add a ]")]
    [InlineData("name: '['\nlabels: {a: b", "line 4: labels: not valid YAML: the { is never closed: add a }")]
    [InlineData("size: 1\nlabels:\n\ta: b", "line 5: a: not valid YAML: the line is indented with a tab: use spaces")]
    [InlineData("labels:\n  a: b\n\tc: d\n", "line 5: c: not valid YAML: the line is indented with a tab: use spaces")]
    [InlineData("size:\u00A01\nname: a", "line 3: size: not valid YAML: the line has a no-break space: type a plain one")]
    [InlineData("size: 1\n```\n", "line 4: not valid YAML: ``` belongs to Markdown: remove the line")]
    [InlineData("sise: 1", "line 3: sise: unknown field, did you mean size?")]
    [InlineData("parts: [{colour: red}]", "line 3: parts[0].colour: unknown field; the fields here are name")]
    [InlineData("size: many", "line 3: size: \"many\" is not a whole number")]
    [InlineData("size: 3000000000", "line 3: size: \"3000000000\" is not a whole number up to 2147483647")]
    [InlineData("period: 5", "line 3: period: \"5\" is not a duration like 15s")]
    [InlineData("key: secret!", "line 3: key: must be base64")]
    [InlineData("parts:\n- name: a\n-\n", "line 5: parts[1]: the item is empty: fill it in, or remove its dash")]
    [InlineData("size: 1\nsize: 2", "line 4: size: is also set in line 3: remove one of the two")]
    [InlineData("labels: secret", "line 3: labels: must have fields, such as \"key: value\"")]
    public void A_problem_has_file_line_field_and_what_would_be_right(string text, string expected) =>
        Assert.Equal($"f.yaml, {expected}", Assert.Throws<UsageException>(() => Read(Head + text)).Message);

    [Theory]
    [InlineData("", "line 1: expected a document with apiVersion: test/v1 and kind: Settings")]
    [InlineData("apiVersion: v1\nkind: Pod\nspec: {}", "line 2: kind: is Pod; wanted is test/v1, kind Settings")]
    [InlineData("kind: Settings\napiVersion: test/v2", "line 2: apiVersion: \"test/v2\" is not supported: use test/v1")]
    public void Another_document_is_one_problem(string text, string expected) =>
        Assert.Equal($"f.yaml, {expected}", Assert.Throws<UsageException>(() => Read(text)).Message);

    [Theory]
    [InlineData("name: ! a", "name")]
    [InlineData("name: !secret", "name")]
    [InlineData("names: [a, !b c]", "names[1]")]
    [InlineData("name: '! a'", null)]
    [InlineData("name: ! 'a'", null)]
    [InlineData("name: !!str 1", null)]
    public void Text_that_YAML_takes_for_a_tag_gets_a_warning(string text, string? field)
    {
        var file = ConfigurationFile.Parse(Head + text, "f");
        Read(file);
        Assert.Equal(
            field is null ? [] : [$"f, line 3: {field}: begins with !, which YAML drops as a tag: put the value in quotes"],
            file.Warnings
        );
    }

    [Fact]
    public void All_problems_come_at_once_and_none_follows_from_another()
    {
        var file = ConfigurationFile.Parse(Head + "sise: 1\nparts:\n- name: [a]\n- 7\n- {}\nenabled: maybe", "f");
        _ = file.Document("Settings", "test/v1").As<Settings>(NamesAreRequired);
        Assert.Equal(
            """
            5 problems:
              f, line 3: sise: unknown field, did you mean size?
              f, line 5: parts[0].name: must be a single value; put it in quotes if it has ": " or begins with [ or {
              f, line 6: parts[1]: must have fields, such as "name: …"
              f, line 7: parts[2].name: Required value
              f, line 8: enabled: "maybe" is not true or false
            """,
            Assert.Throws<UsageException>(file.Check).Message
        );

        static IEnumerable<FieldError> NamesAreRequired(JsonObject settings) =>
            settings["parts"]!
                .AsArray()
                .Index()
                .Where(part => part.Item!["name"] is null)
                .Select(part => FieldError.Required(FieldPath.Of("parts").Index(part.Index).Child("name"), ""));
    }

    [Fact]
    public void A_harmless_field_is_warned_of_unless_it_asks_for_nothing()
    {
        var file = ConfigurationFile.Parse("a: 0s\nb: 60s\nc: false\nd: {e: {f: 0}}\ng: {h: 2}\n---\ni: 1", "f");
        var root = file.Document();
        root["a"].Ignore("why", "1m");
        root["b"].Ignore("why", "1m");
        root["c"].Ignore("why", "true");
        root["d"].Ignore("why");
        root["g"]["h"].Ignore("why");
        file.Check();
        Assert.Equal(
            [
                "f, line 3: c: has no effect: why",
                "f, line 5: g.h: has no effect: why",
                "f, line 7: has no effect: only the first document of the file is read",
            ],
            file.Warnings
        );
    }

    [Theory]
    [InlineData("missing", "it does not exist")]
    [InlineData("", "it is a folder")]
    [InlineData("/dev/zero", "it is larger than 16 MiB")]
    public void A_file_that_cannot_be_read_is_one_problem(string name, string cause)
    {
        var path = Path.Combine(_folder.FullName, name);
        var refusal = Assert.Throws<UsageException>(() => Read(ConfigurationFile.Read(path)));
        Assert.Equal($"the file {path} cannot be read: {cause}", refusal.Message);
    }

    [Theory]
    [InlineData(
        "# mine\r\nusers:\r\n- user:\r\n    client-key:   'old' # key\r\n",
        "# mine\r\nusers:\r\n- user:\r\n    client-key-data: bmV3 # key\r\n"
    )]
    [InlineData("""{"users": [{"user": {"client-key-data": "b2xk"}}]}""", """{"users": [{"user": {"client-key-data": "bmV3"}}]}""")]
    [InlineData("users: [{user: {client-key: a, client-key-data: b2xk}}]", "users:\n- user:\n    client-key-data: bmV3\n")]
    public void A_credential_is_replaced_however_the_kubeconfig_is_written(string before, string after)
    {
        var kubeconfig = new KubeconfigDocument(ConfigurationFile.Parse(before, "f"));
        kubeconfig.Embed(kubeconfig.CurrentUser, "client-key", "new");
        Assert.Equal(after, kubeconfig.Render());
    }

    [Fact]
    public void No_text_ends_in_another_exception() =>
        SpoiledFiles.Check<UsageException>(
            Head
                + "name: a\nsize: 1\nenabled: true\nperiod: 1s\nkey: YQ==\nnames: [a, b]\nlabels:\n  a: b\nparts:\n- name: a\nfree: {a: [1]}",
            text => Read(text),
            count: 10_000
        );

    private static Settings Read(string text) => Read(ConfigurationFile.Parse(text, "f.yaml"));

    private static Settings Read(ConfigurationFile file)
    {
        var read = file.Document("Settings", "test/v1").As<Settings>();
        file.Check();
        return read;
    }

    private sealed record Part(string Name = "");

    private sealed record Settings(
        string? Name,
        int Size,
        bool? Enabled,
        TimeSpan? Period,
        byte[]? Key,
        IReadOnlyList<string>? Names,
        Dictionary<string, string>? Labels,
        IReadOnlyList<Part>? Parts,
        JsonObject? Free
    );
}
