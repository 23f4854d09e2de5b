using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Patches;

namespace Ballast.ApiMachinery.Tests.Attacks;

/// <summary>A JSON patch can move one large value to and fro. Each move looks at all of it, to check how deep it will nest.</summary>
public sealed class RepeatedMoveTests
{
    [Theory]
    [InlineData("{\"x\":{}}")]
    [InlineData("[[]]")]
    public void A_move_allocates_nothing_for_what_it_moves(string item)
    {
        const string ToAndFro = """{"op":"move","from":"/a","path":"/b"},{"op":"move","from":"/b","path":"/a"}""";
        var document = JsonNode.Parse($$"""{"a":[{{string.Join(',', Enumerable.Repeat(item, 1000))}}]}""")!.AsObject();
        var patch = JsonNode.Parse($"[{string.Join(',', Enumerable.Repeat(ToAndFro, 500))}]");
        var before = GC.GetAllocatedBytesForCurrentThread();

        _ = JsonPatch.Apply(document, patch);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 4 << 20);
    }
}
