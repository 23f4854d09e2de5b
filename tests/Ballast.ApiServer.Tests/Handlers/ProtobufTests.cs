using System.Buffers.Binary;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Tests.Groups;
using Ballast.ApiServer.Tests.Server;
using Google.Protobuf;

namespace Ballast.ApiServer.Tests.Handlers;

/// <summary>Lists and watch frames are taken apart with Google's reader, so that they do not only agree with our own.</summary>
public sealed class ProtobufTests(ApiServerFixture fixture)
{
    private const string Protobuf = ProtobufObject.MediaType;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public void Every_built_in_kind_has_a_protobuf_form() =>
        Assert.All(
            BuiltIns
                .All.Where(d => d.Group != "metrics.k8s.io")
                .SelectMany(d => d.Versions.Select(v => new GroupVersionKind(d.Group, v.Name, d.Kind))),
            kind => Assert.NotNull(ProtobufKind.Find(kind))
        );

    [Fact]
    public async Task Objects_errors_and_dry_runs_are_answered_in_protobuf()
    {
        var path = await MapsAsync("a");
        Assert.Equal(
            (await fixture.Server.SendAsync(HttpMethod.Get, path + "/a")).Body.ToJsonString(),
            ProtobufObject.Decode(await GetAsync(path + "/a")).ToJsonString()
        );
        Assert.Equal("NotFound", ProtobufObject.Decode(await GetAsync(path + "/b")).Text("reason"));

        using var dry = await SendAsync(HttpMethod.Put, path + "/a?dryRun=All", Protobuf, Map("a", "changed"));
        Assert.Equal("changed", ProtobufObject.Decode(await dry.Content.ReadAsByteArrayAsync(Cancel)).Text("data", "key"));
    }

    [Theory]
    [InlineData("", "ConfigMapList", 1)]
    [InlineData(";as=PartialObjectMetadataList;g=meta.k8s.io;v=v1", "PartialObjectMetadataList", 0)]
    public async Task A_list_has_its_kind_metadata_and_items(string shape, string kind, int entries)
    {
        var envelope = (await GetAsync(await MapsAsync("a", "b", "c") + "?limit=2", Protobuf + shape))[4..];
        Assert.Equal([kind], Texts(envelope, 1, 2));
        Assert.NotEmpty(Texts(envelope, 2, 1, 3).Single());
        Assert.Equal(["a", "b"], Texts(envelope, 2, 2, 1, 1));
        Assert.All(At(envelope, 2, 2), item => Assert.Equal(entries, At(item, 2).Count));
    }

    [Fact]
    public async Task A_watch_is_a_stream_of_frames()
    {
        var path = await MapsAsync("a");
        const string Query = "?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true&timeoutSeconds=50";
        using var answer = await SendAsync(HttpMethod.Get, path + Query, Protobuf + ", */*");
        Assert.Equal(Protobuf + "; stream=watch", answer.Content.Headers.ContentType!.ToString());
        await using var stream = await answer.Content.ReadAsStreamAsync(Cancel);

        Assert.Equal("a", (await NextAsync("ADDED")).Name);
        Assert.Equal("true", (await NextAsync("BOOKMARK")).Annotations.Text("k8s.io/initial-events-end"));

        async Task<JsonObject> NextAsync(string type)
        {
            var length = new byte[4];
            await stream.ReadExactlyAsync(length, Cancel);
            var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            await stream.ReadExactlyAsync(frame, Cancel);
            Assert.Equal([type], Texts(frame, 1));
            return ProtobufObject.Decode(At(frame, 2, 1).Single());
        }
    }

    [Fact]
    public async Task A_definition_is_created_from_protobuf()
    {
        var size = Message((5, "integer"), (8, Message((1, "3"))), (9, 10.0));
        var schema = Message((5, "object"), (29, Message((1, "size"), (2, size))));
        var version = Message((1, "v1"), (2, 1), (3, 1), (4, Message((1, schema))));
        var spec = Message((1, "proto.example.com"), (3, Message((1, "things"), (4, "Thing"))), (4, "Cluster"), (7, version));

        var created = await DryRunAsync("apiextensions.k8s.io/v1", "CustomResourceDefinition", "things.proto.example.com", spec);

        var expected = BuiltIns.Yaml(
            """
            name: v1
            served: true
            storage: true
            schema: {openAPIV3Schema: {type: object, properties: {size: {type: integer, default: 3, maximum: 10}}}}
            """
        );
        Assert.True(JsonNode.DeepEquals(expected, created.Objects("spec", "versions").Single()), created.ToJsonString());
        Assert.Equal("ThingList", created.Text("spec", "names", "listKind"));
    }

    [Fact]
    public async Task An_APIService_is_created_from_protobuf()
    {
        var spec = Message((1, Message((1, "ns"), (2, "api"), (3, 8443))), (2, "proto.example.com"), (3, "v1"), (4, 1), (7, 100), (8, 15));

        var created = await DryRunAsync("apiregistration.k8s.io/v1", "APIService", "v1.proto.example.com", spec);

        var expected = BuiltIns.Yaml(
            """
            service: {namespace: ns, name: api, port: 8443}
            group: proto.example.com
            version: v1
            insecureSkipTLSVerify: true
            groupPriorityMinimum: 100
            versionPriority: 15
            """
        );
        Assert.True(JsonNode.DeepEquals(expected, created["spec"]), created.ToJsonString());
    }

    [Fact]
    public void Embedded_json_is_escaped_as_go_does()
    {
        var revision = """{"apiVersion":"apps/v1","kind":"ControllerRevision","data":{"a":"b && \u001B \uD83D\uDE00 \\u0041"}}"""u8;
        var envelope = ProtobufObject.Encode(revision)!.Value[4..].ToArray();
        Assert.Equal(["""{"a":"b \u0026\u0026 \u001b 😀 \\u0041"}"""], Texts(envelope, 2, 2, 1));
    }

    [Fact]
    public async Task A_table_falls_back_to_json()
    {
        const string Table = ";as=Table;g=meta.k8s.io;v=v1";
        using var answer = await SendAsync(HttpMethod.Get, await MapsAsync(), $"{Protobuf}{Table},application/json{Table}");
        Assert.Equal("Table", (string?)JsonNode.Parse(await answer.Content.ReadAsStringAsync(Cancel))!["kind"]);
    }

    private static JsonObject Map(string name, string value) =>
        BuiltIns.Yaml($"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {name}}}, data: {{key: {value}}}}}");

    private async Task<string> MapsAsync(params string[] names)
    {
        var path = $"/api/v1/namespaces/{await fixture.Server.NamespaceAsync()}/configmaps";
        foreach (var name in names)
        {
            using var answer = await SendAsync(HttpMethod.Post, path, Protobuf, Map(name, new('x', 200)));
            Assert.Equal(HttpStatusCode.Created, answer.StatusCode);
        }
        return path;
    }

    private async Task<byte[]> GetAsync(string path, string accept = Protobuf + ",application/json")
    {
        using var answer = await SendAsync(HttpMethod.Get, path, accept);
        Assert.Equal(Protobuf, answer.Content.Headers.ContentType!.MediaType);
        return await answer.Content.ReadAsByteArrayAsync(Cancel);
    }

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, string accept, JsonObject? body = null)
    {
        using var request = new HttpRequestMessage(method, path) { Headers = { { "Accept", accept } } };
        if (body is not null)
            request.Content = new ReadOnlyMemoryContent(ProtobufObject.Encode(Documents.Encode(body))!.Value)
            {
                Headers = { ContentType = new(Protobuf) },
            };
        return await fixture.Server.Admin.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancel);
    }

    /// <summary>A dry run, since other tests share the server's discovery.</summary>
    private async Task<JsonObject> DryRunAsync(string apiVersion, string kind, string name, byte[] spec)
    {
        var envelope = Message((1, Message((1, apiVersion), (2, kind))), (2, Message((1, Message((1, name))), (2, spec))));
        using var body = new ByteArrayContent([.. "k8s\0"u8, .. envelope]) { Headers = { ContentType = new(Protobuf) } };
        using var answer = await fixture.Server.Admin.PostAsync($"/apis/{apiVersion}/{kind.ToLowerInvariant()}s?dryRun=All", body, Cancel);
        var text = await answer.Content.ReadAsStringAsync(Cancel);
        Assert.True(answer.StatusCode == HttpStatusCode.Created, text);
        return JsonNode.Parse(text)!.AsObject();
    }

    /// <summary>Written by Google's writer, with the field numbers of upstream's messages.</summary>
    private static byte[] Message(params (int Number, object Value)[] fields)
    {
        using var bytes = new MemoryStream();
        using var output = new CodedOutputStream(bytes);
        foreach (var (number, value) in fields)
        {
            switch (value)
            {
                case int integer:
                    output.WriteTag(number, WireFormat.WireType.Varint);
                    output.WriteInt32(integer);
                    break;
                case double real:
                    output.WriteTag(number, WireFormat.WireType.Fixed64);
                    output.WriteDouble(real);
                    break;
                default:
                    output.WriteTag(number, WireFormat.WireType.LengthDelimited);
                    output.WriteBytes(ByteString.CopyFrom(value as byte[] ?? Encoding.UTF8.GetBytes((string)value)));
                    break;
            }
        }
        output.Flush();
        return bytes.ToArray();
    }

    private static IEnumerable<string> Texts(byte[] message, params int[] path) => At(message, path).Select(Encoding.UTF8.GetString);

    /// <summary>All values at a path of field numbers.</summary>
    private static List<byte[]> At(byte[] message, params int[] path)
    {
        if (path.Length == 0)
            return [message];
        List<byte[]> found = [];
        using var input = new CodedInputStream(message);
        while (input.ReadTag() is > 0 and var tag)
        {
            if (tag >> 3 == path[0])
                found.AddRange(At(input.ReadBytes().ToByteArray(), path[1..]));
            else
                input.SkipLastField();
        }
        return found;
    }
}
