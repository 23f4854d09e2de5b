using System.Buffers;
using System.Reflection;
using System.Reflection.Emit;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Apply;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using CsCheck;

namespace Ballast.ApiMachinery.Tests.Objects;

/// <summary>Working on text gives what System.Text.Json gives on the tree, whichever parts have been opened.</summary>
public sealed class UnopenedTests
{
    private static readonly Gen<string> Scalar = Gen.OneOf(
        "null",
        "true",
        "false",
        "1",
        "1.0",
        "\"1\"",
        "\"a\"",
        "\"\\u0061\"",
        "\"a b\"",
        "\"é\u2028\u007f\"",
        "\"\\\"\\\\\"",
        "\"\\\\n\\/\"",
        "\"<&>\""
    );

    private static readonly Gen<string> Text = Level(Level(Scalar));

    /// <summary>A race would show another order too rarely, so this reads the IL. If it fails, review Unopened.Read.</summary>
    [Theory]
    [InlineData(typeof(JsonObject), "InitializeDictionary", "_dictionary")]
    [InlineData(typeof(JsonArray), "InitializeList", "_list")]
    public void This_runtime_stores_the_children_before_it_clears_the_text(Type node, string opening, string children)
    {
        const BindingFlags Own = BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        Assert.Equivalent(new[] { "_jsonElement", children }, node.GetFields(Own).Select(f => f.Name), strict: true);

        var steps = MembersUsedBy(node.GetMethod(opening, Own)!).Where(m => m is FieldInfo || m.DeclaringType == typeof(Interlocked));

        Assert.Equal([children, "a full fence", "_jsonElement"], steps.Select(m => m is FieldInfo ? m.Name : "a full fence"));
    }

    [Fact]
    public void This_runtime_tells_which_parts_are_unopened()
    {
        var document = JsonNode.Parse("""{"a":{"b":[1]},"c":[2]}""")!;
        Assert.True(Unopened.TryGet(document, out _));
        document["a"]!["d"] = 3;
        Assert.False(Unopened.TryGet(document, out _));
        Assert.False(Unopened.TryGet(document["a"], out _));
        Assert.True(Unopened.TryGet(document["c"]!.DeepClone(), out var text));
        Assert.Equal("[2]", text.GetRawText());
    }

    [Fact]
    public void Encoding_makes_the_same_bytes() =>
        Gen.Select(Text, Gen.Int[0, 3])
            .Sample(
                (text, depth) =>
                {
                    var expected = new ArrayBufferWriter<byte>();
                    using (var writer = new Utf8JsonWriter(expected, JsonText.StoredWriter))
                        JsonNode.Parse($"[{text}]")!.WriteTo(writer);
                    return expected.WrittenSpan.SequenceEqual(JsonEncoding.Encode(Open(JsonNode.Parse($"[{text}]"), depth)!));
                },
                iter: 2000
            );

    [Fact]
    public void Equality_is_the_same() =>
        Gen.Select(Level(Scalar), Level(Scalar), Gen.Bool, Gen.Int[0, 2], Gen.Int[0, 2])
            .Sample(
                (a, b, isSame, depthOfA, depthOfB) =>
                    JsonNode.DeepEquals(JsonNode.Parse(a), JsonNode.Parse(isSame ? a : b))
                    == JsonEquality.Equal(Open(JsonNode.Parse(a), depthOfA), Open(JsonNode.Parse(isSame ? a : b), depthOfB)),
                iter: 5000
            );

    [Fact]
    public void Text_that_would_nest_too_deeply_is_not_copied()
    {
        var deep = JsonNode.Parse(new string('[', JsonText.StoredDepth) + new string(']', JsonText.StoredDepth), null, JsonText.Stored);
        Assert.Throws<InvalidOperationException>(() => JsonEncoding.Encode(new JsonArray(deep)));
    }

    [Theory]
    [InlineData("""{ "f:data" : {"f:b":{},"x:unknown":{},"f:a":{}} }""", """{"f:data":{"f:a":{},"f:b":{}}}""")]
    [InlineData("""{"f:data":{"f:b":{}}}""", """{"f:data":{"f:b":{}}}""")]
    public void Fields_that_a_client_sends_are_tidied_and_stay_unopened(string sent, string expected)
    {
        var (old, document) = (ConfigMap("""{"f:data":{"f:b":{}}}"""), ConfigMap(sent));
        ManagedFields.TrackUpdate(
            old,
            document,
            new("me", "v1", DateTimeOffset.UnixEpoch),
            SchemaCatalog.BuiltIn["io.k8s.api.core.v1.ConfigMap"]
        );
        Assert.True(Unopened.TryGet(old.Metadata["managedFields"], out _));
        Assert.True(Unopened.TryGet(document.Metadata["managedFields"], out var written));
        Assert.Equal(expected, written[0].GetProperty("fieldsV1").GetRawText());

        static JsonObject ConfigMap(string fields) =>
            JsonNode
                .Parse($$"""{"metadata":{"managedFields":[{"operation":"Update","fieldsType":"FieldsV1","fieldsV1":{{fields}} }]} }""")!
                .AsObject();
    }

    [Theory]
    [InlineData("2026-01-02T03:04:05Z", true)]
    [InlineData("0001-01-01T00:00:00Z", true)]
    [InlineData("2026-02-30T03:04:05Z", false)]
    [InlineData("2026-01-02 03:04:05Z", false)]
    [InlineData("2026-01-02T03:04:5.Z", false)]
    public void Times_in_whole_seconds_are_read_and_written(string text, bool isValid)
    {
        Assert.Equal(isValid, KubernetesTime.TryParse(text, out var time));
        Assert.Equal(isValid, KubernetesTime.Format(time) == text);
    }

    /// <summary>The methods that it calls, and the fields that it may write, in their order.</summary>
    private static IEnumerable<MemberInfo> MembersUsedBy(MethodInfo method)
    {
        var codes = typeof(OpCodes).GetFields().Select(f => (OpCode)f.GetValue(null)!).ToDictionary(code => (int)(ushort)code.Value);
        var il = method.GetMethodBody()!.GetILAsByteArray()!;
        for (var at = 0; at < il.Length; )
        {
            var code = codes[il[at] == 0xFE ? 0xFE00 | il[at + 1] : il[at]];
            at += code.Size;
            if (code == OpCodes.Call || code == OpCodes.Stfld || code == OpCodes.Ldflda)
                yield return method.Module.ResolveMember(BitConverter.ToInt32(il, at))!;
            at += code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                _ => 4,
            };
        }
    }

    private static Gen<string> Level(Gen<string> inner) =>
        Gen.OneOf(
            inner,
            Gen.Select(inner.Array[0, 2], Gen.OneOf(",", ",\n"), (items, comma) => $"[{string.Join(comma, items)}]"),
            Gen.Dictionary(Gen.OneOf("a", "b", "k:{\\\"n\\\":1}"), inner)[0, 2]
                .Select(map => $"{{{string.Join(',', map.Select(field => $"\"{field.Key}\":{field.Value}"))}}}")
        );

    /// <summary>Builds the top levels in code, as a decoder of protobuf does.</summary>
    private static JsonNode? Open(JsonNode? node, int depth) =>
        node switch
        {
            _ when depth == 0 => node?.DeepClone(),
            JsonObject map => new JsonObject(map.Select(field => KeyValuePair.Create(field.Key, Open(field.Value, depth - 1)))),
            JsonArray list => new JsonArray([.. list.Select(item => Open(item, depth - 1))]),
            JsonValue value when value.TryGetValue(out string? text) => text,
            JsonValue value when value.TryGetValue(out long number) => number,
            JsonValue value when value.TryGetValue(out bool flag) => flag,
            _ => node?.DeepClone(),
        };
}
