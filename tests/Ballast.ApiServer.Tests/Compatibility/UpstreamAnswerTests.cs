using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Tests.Groups;
using Ballast.ApiServer.Tests.Server;

namespace Ballast.ApiServer.Tests.Compatibility;

/// <summary>
/// Compares with what upstream's kube-apiserver 1.34 answered to the documents of <c>documents.yaml</c>. Line N of <c>answers.jsonl</c>
/// belongs to document N: the path that it was posted to with the user agent <c>test</c>, the warnings, and the answer in both forms.
/// </summary>
public sealed partial class UpstreamAnswerTests(ApiServer136Fixture fixture) : IClassFixture<ApiServer136Fixture>
{
    private static readonly Dictionary<string, (JsonObject Sent, JsonObject Upstream)> Cases = Load();

    public static TheoryData<string> Names { get; } = [.. Cases.Keys];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Names))]
    public async Task A_document_gets_upstreams_answer_and_warnings(string name)
    {
        var (sent, upstream) = Cases[name];
        var server = fixture.Server;
        await server.SendAsync(HttpMethod.Post, "/api/v1/namespaces", """{"metadata":{"name":"compatibility"}}""");
        await server.SendAsync(HttpMethod.Post, "/api/v1/namespaces/compatibility/serviceaccounts", """{"metadata":{"name":"default"}}""");

        using var answer = await server.Admin.PostAsJsonAsync(upstream.Text("path") + "?dryRun=All&fieldManager=test", sent, Cancel);

        Assert.Equal(Comparable(upstream["json"]!), Comparable(JsonNode.Parse(await answer.Content.ReadAsStringAsync(Cancel))!));
        Assert.Equal(upstream.Strings("warnings").Order(), answer.Headers.Warning.Select(w => (string)JsonNode.Parse(w.Text)!).Order());
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Upstreams_protobuf_and_ours_read_as_upstreams_json(string name)
    {
        var upstream = Cases[name].Upstream;
        var expected = Comparable(upstream["json"]!);
        var theirs = Convert.FromBase64String(upstream.Text("protobuf"));
        var ours = ProtobufObject.Encode(Documents.Encode(upstream["json"]!))!.Value;

        Assert.Equal(expected, Comparable(JsonNode.Parse(StoredJson.Of(theirs).Span)!));
        Assert.Equal(expected, Comparable(JsonNode.Parse(StoredJson.Of(ours).Span)!));
    }

    /// <summary>Each line of <c>stored.jsonl</c> has a value that upstream wrote to etcd, and what it served for it.</summary>
    [Fact]
    public void What_upstream_stored_reads_as_upstream_serves_it() =>
        Assert.All(File.ReadLines(PathOf("stored.jsonl")).Select(line => JsonNode.Parse(line)!.AsObject()), upstream =>
            Assert.Equal(
                Comparable(upstream["served"]!),
                Comparable(JsonNode.Parse(StoredJson.Of(Convert.FromBase64String(upstream.Text("value"))).Span)!)
            )
        );

    internal static IEnumerable<JsonObject> SentDocuments() =>
        File.ReadAllText(PathOf("documents.yaml")).Split("---\n").Select(BuiltIns.Yaml);

    private static string PathOf(string file, [CallerFilePath] string source = "") => Path.Combine(Path.GetDirectoryName(source)!, file);

    private static string Comparable(JsonNode answer) => Varying().Replace(answer.ToJsonString(), "");

    private static Dictionary<string, (JsonObject, JsonObject)> Load()
    {
        var documents = SentDocuments();
        var answers = File.ReadAllLines(PathOf("answers.jsonl"));
        return documents
            .Select((sent, i) => (sent, JsonNode.Parse(answers[i])!.AsObject()))
            .ToDictionary(c => $"{c.sent.Kind} {c.sent.Name}");
    }

    // Uids, generated names, the time of the request, and the version that a dry run echoes.
    [GeneratedRegex("""[0-9a-f]{8}-[0-9a-f-]{27}|generated-\w{5}|20[2-9]\d-[\d-]+T[\d:]+Z|"resourceVersion":"0",""")]
    private static partial Regex Varying();
}
