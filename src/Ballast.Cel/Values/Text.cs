using System.Text;

namespace Ballast.Cel.Values;

/// <summary>Strings as the language counts and orders them: by code points.</summary>
internal static class Text
{
    public static int Length(string text)
    {
        var surrogate = text.AsSpan().IndexOfAnyInRange('\uD800', '\uDFFF');
        if (surrogate < 0)
            return text.Length;
        var length = surrogate;
        foreach (var _ in text.AsSpan(surrogate).EnumerateRunes())
            length++;
        return length;
    }

    public static bool IsPlain(string text) => text.AsSpan().IndexOfAnyInRange('\uD800', '\uDFFF') < 0;

    /// <summary>Where the code point with this number starts; null if the text is shorter.</summary>
    public static int? Offset(string text, long codePoint)
    {
        if (codePoint < 0 || codePoint > text.Length)
            return null;
        if (IsPlain(text))
            return (int)codePoint;
        var offset = 0;
        for (; codePoint > 0; codePoint--)
        {
            if (offset >= text.Length)
                return null;
            offset += Rune.TryGetRuneAt(text, offset, out var rune) ? rune.Utf16SequenceLength : 1;
        }
        return offset;
    }

    /// <summary>The number of the code point that starts here.</summary>
    public static int CodePoint(string text, int offset) => Length(text[..offset]);

    public static int Compare(string left, string right)
    {
        var common = left.AsSpan().CommonPrefixLength(right);
        if (common == left.Length || common == right.Length)
            return left.Length.CompareTo(right.Length);
        var a = left[common];
        var b = right[common];
        // Code points beyond U+FFFF come last, though their surrogates are smaller than U+E000 to U+FFFF.
        return char.IsSurrogate(a) == char.IsSurrogate(b) ? a.CompareTo(b)
            : char.IsSurrogate(a) ? 1
            : -1;
    }
}
