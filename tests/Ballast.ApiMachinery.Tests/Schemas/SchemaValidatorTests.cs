using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiMachinery.Validation;

namespace Ballast.ApiMachinery.Tests.Schemas;

public sealed class SchemaValidatorTests
{
    private static readonly Schema Thing = SchemaReader.Read(
        JsonNode
            .Parse(
                """
                {"type":"object","properties":{"spec":{"type":"object","required":["size"],"properties":{
                  "size":{"type":"integer","minimum":1,"maximum":10},
                  "name":{"type":"string","pattern":"^[a-z]+$","minLength":2,"maxLength":4},
                  "mode":{"type":"string","enum":["a","b"],"default":"a"},
                  "count":{"type":"integer","format":"int32"},
                  "port":{"x-kubernetes-int-or-string":true},
                  "when":{"type":"string","format":"date-time","nullable":true},
                  "tags":{"type":"array","x-kubernetes-list-type":"set","items":{"type":"string"},"maxItems":3},
                  "parts":{"type":"array","x-kubernetes-list-type":"map","x-kubernetes-list-map-keys":["id"],"items":{"type":"object","properties":{"id":{"type":"string"},"weight":{"type":"integer","default":1}}}},
                  "either":{"type":"object","oneOf":[{"required":["x"]},{"required":["y"]}],"x-kubernetes-preserve-unknown-fields":true}
                }}}}
                """
            )!
            .AsObject()
    );

    [Theory]
    [InlineData("""{"size":3,"name":"abc","mode":"b","port":"http","when":null,"tags":["x","y"],"either":{"x":1}}""")]
    [InlineData("""{"size":1,"port":80,"count":2147483647.0,"parts":[{"id":"a"},{"id":"b"}]}""")]
    public void Accepts_what_fits(string spec) => Assert.Empty(Errors(spec));

    [Theory]
    [InlineData("""{}""", "spec.size: Required value")]
    [InlineData("""{"size":"3"}""", "spec.size: Invalid value: \"string\": spec.size in body must be of type integer: \"string\"")]
    [InlineData("""{"size":0}""", "spec.size: Invalid value: 0: spec.size in body should be greater than or equal to 1")]
    [InlineData("""{"size":11}""", "spec.size: Invalid value: 11: spec.size in body should be less than or equal to 10")]
    [InlineData("""{"size":1,"name":"A1"}""", "spec.name: Invalid value: \"A1\": spec.name in body should match '^[a-z]+$'")]
    [InlineData("""{"size":1,"name":"abcde"}""", "spec.name: Too long: may not be more than 4 bytes")]
    [InlineData("""{"size":1,"name":"a"}""", "spec.name: Invalid value: \"a\": spec.name in body should be at least 2 chars long")]
    [InlineData("""{"size":1,"mode":"c"}""", "spec.mode: Unsupported value: \"c\": supported values: \"a\", \"b\"")]
    [InlineData(
        """{"size":1,"port":1.5}""",
        "spec.port: Invalid value: \"number\": spec.port in body must be of type integer,string: \"number\""
    )]
    [InlineData(
        """{"size":1,"when":"noon"}""",
        "spec.when: Invalid value: \"noon\": spec.when in body must be of type date-time: \"noon\""
    )]
    [InlineData("""{"size":1,"tags":["x","x"]}""", "spec.tags[1]: Duplicate value: \"x\"")]
    [InlineData("""{"size":1,"tags":["a","b","c","d"]}""", "spec.tags: Too many: 4: must have at most 3 items")]
    [InlineData("""{"size":1,"parts":[{"id":"a"},{"id":"a"}]}""", "spec.parts[1]: Duplicate value: {\"id\":\"a\"}")]
    [InlineData(
        """{"size":1,"either":{}}""",
        "<nil>: Invalid value: \"\": \"spec.either\" must validate one and only one schema (oneOf). Found none valid",
        "spec.either.x: Required value"
    )]
    [InlineData(
        """{"size":1,"count":2147483648}""",
        "<nil>: Invalid value: \"\": Checked value must be of type integer with format int32 in spec.count"
    )]
    public void Refuses_in_upstreams_words(string spec, params string[] errors) => Assert.Equal(errors, Errors(spec));

    [Theory]
    // The value is the same, or its list map's item is.
    [InlineData("""{"size":0}""", """{"size":0,"mode":"b"}""")]
    [InlineData("""{"size":1,"parts":[{"id":"a","weight":"x"}]}""", """{"size":1,"parts":[{"id":"b"},{"id":"a","weight":"x"}]}""")]
    [InlineData("""{"size":1,"tags":["x","x"]}""", """{"size":2,"tags":["x","x","y"]}""")]
    // It was changed, or it stands where nothing stood.
    [InlineData("""{"size":0}""", """{"size":11}""", "spec.size: Invalid value: 11: spec.size in body should be less than or equal to 10")]
    [InlineData("""{"size":1}""", """{"size":1,"mode":"c"}""", "spec.mode: Unsupported value: \"c\": supported values: \"a\", \"b\"")]
    [InlineData("""{}""", """{"mode":"b"}""", "spec.size: Required value")]
    [InlineData("""{"size":1,"tags":["x"]}""", """{"size":1,"tags":["x","x"]}""", "spec.tags[1]: Duplicate value: \"x\"")]
    public void An_update_answers_for_what_it_changes(string before, string after, params string[] errors) =>
        Assert.Equal(errors, SchemaValidator.ValidateUpdate(Document(after), Document(before), Thing).Select(e => e.ToString()));

    [Theory]
    [InlineData("bsonobjectid", "507f1f77bcf86cd799439011", "507f")]
    [InlineData("byte", "YQ==", "YQ ==")]
    [InlineData("cidr", "192.0.2.7/24", "192.0.2.0/33")]
    [InlineData("creditcard", "4111 1111 1111 1111", "4111 1111 1111 1112")]
    [InlineData("date", "2024-02-29", "2023-02-29")]
    [InlineData("date-time", "2024-01-01t00:00:00z", "2024-01-01")]
    [InlineData("duration", "3 days", "3")]
    [InlineData("email", "a@example.com", "a")]
    [InlineData("hexcolor", "#fA0", "#ffff")]
    [InlineData("hostname", "a-b.example.com", "a_b.example.com")]
    [InlineData("ipv4", "192.0.2.1", "192.2")]
    [InlineData("ipv6", "2001:db8::1", "[::1]")]
    [InlineData("isbn10", "0-321-75104-3", "0321751044")]
    [InlineData("isbn13", "978-0321751041", "978-0321751042")]
    [InlineData("k8s-long-name", "a.b", "A.b")]
    [InlineData("k8s-short-name", "a-b", "a.b")]
    [InlineData("mac", "00:00:5e:00:53:01", "00:00:5e:00:53")]
    [InlineData("rgbcolor", "rgb(0, 1,255)", "rgb(0,1,256)")]
    [InlineData("ssn", "111-11-1111", "111-11-111")]
    [InlineData("uri", "https://example.com/a", "example.com")]
    [InlineData("uuid", "a8098c1af86e11dabd1a00112444be1e", "a8098c1a")]
    [InlineData("uuid4", "a8098c1a-f86e-41da-bd1a-00112444be1e", "a8098c1a-f86e-51da-bd1a-00112444be1e")]
    public void Formats_are_checked(string format, string valid, string invalid)
    {
        var schema = SchemaReader.Read(new() { ["type"] = "string", ["format"] = format });
        Assert.Empty(SchemaValidator.Validate(valid, schema, FieldPath.Root));
        Assert.Single(SchemaValidator.Validate(invalid, schema, FieldPath.Root));
    }

    [Fact]
    public void Defaults_fill_in_what_is_absent()
    {
        var document = Document("""{"size":1,"when":null,"parts":[{"id":"a"},{"id":"b","weight":2}]}""");
        SchemaDefaults.Apply(document, Thing);
        Assert.Equal(
            """{"spec":{"size":1,"when":null,"parts":[{"id":"a","weight":1},{"id":"b","weight":2}],"mode":"a"}}""",
            document.ToJsonString()
        );
    }

    private static IEnumerable<string> Errors(string spec) => SchemaValidator.Validate(Document(spec), Thing).Select(e => e.ToString());

    private static JsonObject Document(string spec) => new() { ["spec"] = JsonNode.Parse(spec) };
}
