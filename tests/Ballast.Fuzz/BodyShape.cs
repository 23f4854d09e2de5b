using System.Globalization;
using System.Text;

namespace Ballast.Fuzz;

/// <summary>
/// Bodies as deep and as wide as clients may send them, from a few bytes: the first says how many of the parts that the others name.
/// </summary>
internal static class BodyShape
{
    private const int Longest = 1 << 20;
    private const int MostParts = 1 << 16;

    // The # is the part's number.
    private static readonly string[] Parts =
    [
        "\"f#\":1",
        "\"f#\":null",
        "\"a\":1",
        "\"$setElementOrder/f#\":[]",
        "\"$retainKeys\":[\"f#\"]",
        "\"metadata\":{\"labels\":{\"l#\":\"\"}}",
        "\"#\":{",
        "\"#\":[{",
        "\"spec\":{",
        "\"containers\":[{\"name\":\"c#\"}]",
        "\"$patch\":\"delete\"",
        "\"finalizers\":[\"a/#\"]",
    ];

    public static byte[] From(byte[] bytes)
    {
        if (bytes.Length < 2)
            return [];
        var body = new StringBuilder("{");
        var open = new Stack<string>();
        var count = Sizes.UpTo(MostParts, bytes[0]);
        for (var i = 0; i < count && body.Length < Longest; i++)
        {
            var part = Parts[bytes[1 + (i % (bytes.Length - 1))] % Parts.Length];
            _ = body.Append(body[^1] == '{' ? "" : ",")
                .Append(part.Replace("#", i.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal));
            if (part[^1] == '{')
                open.Push(part[^2] == '[' ? "}]" : "}");
        }
        while (open.TryPop(out var close))
            _ = body.Append(close);
        return Encoding.UTF8.GetBytes(body.Append('}').ToString());
    }
}
