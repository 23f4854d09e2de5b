using System.Globalization;
using System.Text;

namespace Ballast.Fuzz;

/// <summary>
/// JSON patches of thousands of operations, from a few bytes: the first says how many, and the others name steps. Every step can
/// be done after any other, so that only a limit ends a sequence.
/// </summary>
internal static class PatchSequence
{
    private const int MostSteps = 3_000;

    private const string Start = """{"op":"add","path":"/a","value":{}},{"op":"add","path":"/b","value":{"l":[]}}""";

    // The # is the step's number.
    private static readonly string[] Steps =
    [
        """{"op":"add","path":"/n","value":{"x":{}}},{"op":"move","from":"/a","path":"/n/x/y"},{"op":"move","from":"/n","path":"/a"}""",
        """{"op":"move","from":"/a","path":"/t"},{"op":"move","from":"/b","path":"/a"},{"op":"move","from":"/t","path":"/b"}""",
        """{"op":"copy","from":"/a","path":"/a/c#"}""",
        """{"op":"copy","from":"/b","path":"/a/b"}""",
        """{"op":"add","path":"/a/f#","value":1}""",
        """{"op":"add","path":"/l","value":[[]]},{"op":"move","from":"/a","path":"/l/0/-"},{"op":"move","from":"/l/0/0","path":"/a"}""",
        """{"op":"add","path":"/a/z","value":[1,2]},{"op":"remove","path":"/a/z/0"},{"op":"remove","path":"/a/z"}""",
        """{"op":"replace","path":"/a","value":{}}""",
        """{"op":"test","path":"/kind","value":"Pod"}""",
    ];

    public static byte[] From(byte[] bytes)
    {
        var patch = new StringBuilder("[" + Start);
        var count = bytes.Length < 2 ? 0 : Sizes.UpTo(MostSteps, bytes[0]);
        for (var i = 0; i < count; i++)
        {
            var step = Steps[bytes[1 + (i % (bytes.Length - 1))] % Steps.Length];
            _ = patch.Append(',').Append(step.Replace("#", i.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal));
        }
        return Encoding.UTF8.GetBytes(patch.Append(']').ToString());
    }
}
