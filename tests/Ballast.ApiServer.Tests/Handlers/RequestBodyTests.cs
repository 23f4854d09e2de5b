using System.IO.Pipelines;
using System.Text;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiMachinery.Yaml;
using Ballast.ApiServer.Handlers;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Tests.Handlers;

public sealed class RequestBodyTests
{
    [Fact]
    public async Task A_client_that_gives_up_halfway_is_no_failure_of_the_server()
    {
        var body = new Pipe();
        await body.Writer.CompleteAsync(new IOException("The client reset the request stream."));
        var http = new DefaultHttpContext { Request = { Body = body.Reader.AsStream() } };
        Assert.Equal(400, (await Assert.ThrowsAsync<StatusException>(async () => await RequestBody.ReadAsync(new(http)))).Code);
    }

    [Theory]
    [InlineData("""{"a": [1, "no", null, true]}""")]
    [InlineData("""{"a": 1.0}""")]
    [InlineData("""{"a": 1, "a": 2}""")]
    [InlineData("""{"a": no} # not JSON""")]
    public void Yaml_that_looks_like_json_means_what_it_means_as_yaml(string text)
    {
        var (expected, read) = (YamlBody.Parse(text), RequestBody.Decode(Encoding.UTF8.GetBytes(text), BodyFormat.Yaml));
        Assert.Equal(expected.Value!.ToJsonString(), read.Document!.ToJsonString());
        Assert.Equal(expected.Duplicates, read.Duplicates);
    }

    [Theory]
    [InlineData(BodyFormat.Json)]
    [InlineData(BodyFormat.Yaml)]
    [InlineData(BodyFormat.Protobuf)]
    public void A_body_has_only_so_many_values(BodyFormat format)
    {
        Assert.NotNull(RequestBody.Decode(Pod(Times("{}", ValueCount.MaxObjectsInLists)), format).Document);
        AssertTooMany("60000 objects in lists", Pod(Times("{}", ValueCount.MaxObjectsInLists + 1)), format);
        AssertTooMany("250000 values", Pod($$"""{"args":[{{Times("\"\"", ValueCount.MaxValues)}}]}"""), format);

        ReadOnlyMemory<byte> Pod(string containers)
        {
            var json = Encoding.UTF8.GetBytes($$$"""{"apiVersion":"v1","kind":"Pod","spec":{"containers":[{{{containers}}}]}}""");
            return format == BodyFormat.Protobuf ? ProtobufObject.Encode(json)!.Value : json;
        }
    }

    [Fact]
    public void Aliases_count_as_what_they_stand_for() =>
        AssertTooMany(
            "60000 objects in lists",
            Encoding.UTF8.GetBytes($"[&a [{Times("{}, null", 100)}], {Times("*a ", 300)}]"),
            BodyFormat.Yaml
        );

    private static string Times(string item, int count) => string.Join(',', Enumerable.Repeat(item, count));

    private static void AssertTooMany(string limit, ReadOnlyMemory<byte> body, BodyFormat format)
    {
        var refusal = Assert.Throws<StatusException>(() => RequestBody.Decode(body, format));
        Assert.Equal((413, $"Request entity too large: limit is {limit}"), (refusal.Code, refusal.Message));
    }
}
