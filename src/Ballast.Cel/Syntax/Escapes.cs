using System.Globalization;
using System.Text;

namespace Ballast.Cel.Syntax;

/// <summary>Decodes the contents of string and bytes literals.</summary>
internal static class Escapes
{
    private const string Single = "abfnrtv\\?\"'`";
    private const string Meaning = "\a\b\f\n\r\t\v\\?\"'`";

    /// <summary>The length of the escape sequence at the start; null if it is invalid.</summary>
    public static int? Length(ReadOnlySpan<char> text)
    {
        if (text.Length < 2)
            return null;
        if (Single.Contains(text[1], StringComparison.Ordinal))
            return 2;
        if (text[1] is >= '0' and <= '3')
            return text.Length >= 4 && text[2..4].IndexOfAnyExceptInRange('0', '7') < 0 ? 4 : null;
        var digits = text[1] switch
        {
            'x' or 'X' => 2,
            'u' => 4,
            'U' => 8,
            _ => 0,
        };
        if (digits == 0 || text.Length < 2 + digits)
            return null;
        foreach (var digit in text.Slice(2, digits))
            if (!char.IsAsciiHexDigit(digit))
                return null;
        return 2 + digits;
    }

    /// <exception cref="FormatException">An escape sequence names no character.</exception>
    public static string ReadString(string literal)
    {
        var (content, isRaw) = Strip(literal);
        if (isRaw || !content.Contains('\\', StringComparison.Ordinal))
            return content;
        var text = new StringBuilder();
        Walk(content, c => text.Append(c), code => text.Append(ToRune(code)));
        return text.ToString();
    }

    /// <summary>Like <see cref="ReadString"/>, but <c>\xff</c> and <c>\377</c> are bytes, and the rest is UTF-8.</summary>
    public static byte[] ReadBytes(string literal)
    {
        var (content, isRaw) = Strip(literal[1..]);
        if (isRaw)
            return Encoding.UTF8.GetBytes(content);
        var bytes = new List<byte>();
        var plain = new StringBuilder();
        void Flush()
        {
            bytes.AddRange(Encoding.UTF8.GetBytes(plain.ToString()));
            plain.Clear();
        }
        Walk(
            content,
            c => plain.Append(c),
            code =>
            {
                Flush();
                if (code > byte.MaxValue)
                    throw new FormatException("unable to unescape string");
                bytes.Add((byte)code);
            }
        );
        Flush();
        return [.. bytes];
    }

    private static void Walk(string content, Action<char> plain, Action<int> escaped)
    {
        for (var i = 0; i < content.Length; )
        {
            if (content[i] != '\\')
            {
                plain(content[i++]);
                continue;
            }
            var length = Length(content.AsSpan(i))!.Value;
            escaped(
                length == 2 ? Meaning[Single.IndexOf(content[i + 1], StringComparison.Ordinal)]
                : length == 4 && char.IsAsciiDigit(content[i + 1]) ? Octal(content.AsSpan(i + 1, 3))
                : (int)uint.Parse(content.AsSpan(i + 2, length - 2), NumberStyles.HexNumber, CultureInfo.InvariantCulture)
            );
            i += length;
        }
    }

    private static int Octal(ReadOnlySpan<char> digits) => ((digits[0] - '0') * 8 + (digits[1] - '0')) * 8 + (digits[2] - '0');

    private static Rune ToRune(int code) => Rune.IsValid(code) ? new(code) : throw new FormatException("unable to unescape string");

    private static (string Content, bool IsRaw) Strip(string literal)
    {
        var isRaw = literal[0] is 'r' or 'R';
        var start = isRaw ? 1 : 0;
        var quotes = literal.Length >= start + 6 && literal[start + 1] == literal[start] && literal[start + 2] == literal[start] ? 3 : 1;
        return (literal[(start + quotes)..^quotes].Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n'), isRaw);
    }
}
