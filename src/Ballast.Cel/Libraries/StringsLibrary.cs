using System.Text;
using Ballast.Cel.Costs;
using Ballast.Cel.Evaluation;
using Ballast.Cel.Values;
using static Ballast.Cel.Libraries.Signatures;

namespace Ballast.Cel.Libraries;

/// <summary>The extended strings library, version 2. Positions count code points.</summary>
internal static class StringsLibrary
{
    private static readonly CelType S = CelType.String;
    private static readonly CelType I = CelType.Int;
    private static readonly CelType Strings = CelType.List(S);

    /// <summary>A longer string could exhaust memory before its cost is counted.</summary>
    private const int MaxLength = 1 << 24;

    private static readonly CelValue TooLong = CelValue.Error($"the result is longer than {MaxLength} characters");

    private static readonly CallCost Join = new(
        (_, result) => CelEstimate.Scale(CallCost.SizeOf(result), 2 * CallCost.PerCharacter),
        arguments =>
        {
            var size = arguments[0].Size * arguments[0].ElementSize;
            if (arguments.Length > 1)
                size += arguments[1].Size * new CelEstimate(Before(arguments[0].Size.Min), Before(arguments[0].Size.Max));
            return (size.Scale(CallCost.PerCharacter), size);
        }
    );

    private static readonly CallCost Replacement = new(CallCost.ReadAndWrite.Actual, arguments =>
        (arguments[0].Size.Scale(2 * CallCost.PerCharacter), ReplacedSize(arguments[0].Size, arguments[1].Size, arguments[2].Size))
    );

    private static readonly CallCost Split = new(CallCost.ReadAndWrite.Actual, arguments =>
        (arguments[0].Size.Scale(2 * CallCost.PerCharacter), new(0, arguments[0].Size.Max))
    );

    public static Library Instance { get; } =
        new()
        {
            Functions =
            [
                Member("charAt", "string_char_at_int", S, I, S, (s, at) =>
                    Substring(s.AsString, at.AsInt, at.AsInt + 1, isCharacter: true)
                ),
                Member("indexOf", "string_index_of_string", S, S, I, (s, part) => IndexOf(s.AsString, part.AsString, 0), CallCost.Read),
                Member(
                    "indexOf",
                    "string_index_of_string_int",
                    [S, S, I],
                    I,
                    a => IndexOf(a[0].AsString, a[1].AsString, a[2].AsInt),
                    CallCost.Read
                ),
                Member(
                    "lastIndexOf",
                    "string_last_index_of_string",
                    S,
                    S,
                    I,
                    (s, part) => LastIndexOf(s.AsString, part.AsString, null),
                    CallCost.Read
                ),
                Member(
                    "lastIndexOf",
                    "string_last_index_of_string_int",
                    [S, S, I],
                    I,
                    a => LastIndexOf(a[0].AsString, a[1].AsString, a[2].AsInt),
                    CallCost.Read
                ),
                Member(
                    "lowerAscii",
                    "string_lower_ascii",
                    S,
                    S,
                    s => CelValue.Of(Map(s.AsString, char.IsAsciiLetterUpper, 32)),
                    CallCost.Read
                ),
                Member(
                    "upperAscii",
                    "string_upper_ascii",
                    S,
                    S,
                    s => CelValue.Of(Map(s.AsString, char.IsAsciiLetterLower, -32)),
                    CallCost.Read
                ),
                Member(
                    "replace",
                    "string_replace_string_string",
                    [S, S, S],
                    S,
                    a => Replace(a[0].AsString, a[1].AsString, a[2].AsString, -1),
                    Replacement
                ),
                Member(
                    "replace",
                    "string_replace_string_string_int",
                    [S, S, S, I],
                    S,
                    a => Replace(a[0].AsString, a[1].AsString, a[2].AsString, a[3].AsInt),
                    Replacement
                ),
                Member("split", "string_split_string", S, S, Strings, (s, separator) => SplitBy(s.AsString, separator.AsString, -1), Split),
                Member(
                    "split",
                    "string_split_string_int",
                    [S, S, I],
                    Strings,
                    a => SplitBy(a[0].AsString, a[1].AsString, a[2].AsInt),
                    Split
                ),
                Member("substring", "string_substring_int", S, I, S, (s, start) => Substring(s.AsString, start.AsInt, null), CallCost.Read),
                Member(
                    "substring",
                    "string_substring_int_int",
                    [S, I, I],
                    S,
                    a => Substring(a[0].AsString, a[1].AsInt, a[2].AsInt),
                    CallCost.Read
                ),
                Member("trim", "string_trim", S, S, s => CelValue.Of(s.AsString.Trim()), CallCost.Read),
                Member("join", "list_join", Strings, S, list => JoinAll(list.AsList, ""), Join),
                Member("join", "list_join_string", Strings, S, S, (list, separator) => JoinAll(list.AsList, separator.AsString), Join),
                Member(
                    "format",
                    "string_format",
                    S,
                    CelTypes.AnyList,
                    S,
                    (s, arguments) => StringFormat.Format(s.AsString, arguments.AsList),
                    CallCost.Read
                ),
                Global("strings.quote", "strings_quote", S, S, s => CelValue.Of(Quote(s.AsString)), CallCost.Read),
            ],
        };

    private static ulong Before(ulong count) => count == 0 ? 0 : count - 1;

    private static CelValue OutOfRange(long index) => CelValue.Error($"index out of range: {index}");

    private static CelValue Substring(string text, long start, long? end, bool isCharacter = false)
    {
        if (start > end)
            return CelValue.Error($"invalid substring range. start: {start}, end: {end}");
        if (Text.Offset(text, start) is not { } from)
            return OutOfRange(start);
        if (isCharacter && from == text.Length)
            return CelValue.Of("");
        if (end is null)
            return CelValue.Of(text[from..]);
        return Text.Offset(text[from..], end.Value - start) is { } length
            ? CelValue.Of(text.Substring(from, length))
            : OutOfRange(end.Value);
    }

    private static CelValue IndexOf(string text, string part, long start)
    {
        Effort.Search(text, part);
        if (Text.Offset(text, start) is not { } from)
            return OutOfRange(start);
        var found = text.IndexOf(part, from, StringComparison.Ordinal);
        return CelValue.Of(found < 0 ? -1L : Text.CodePoint(text, found));
    }

    private static CelValue LastIndexOf(string text, string part, long? start)
    {
        Effort.Search(text, part);
        if (start is null)
            return CelValue.Of(text.LastIndexOf(part, StringComparison.Ordinal) is >= 0 and var last ? Text.CodePoint(text, last) : -1L);
        if (Text.Offset(text, start.Value) is not { } from)
            return OutOfRange(start.Value);
        var end = Math.Min((long)from + part.Length, text.Length);
        var found = text.AsSpan(0, (int)end).LastIndexOf(part);
        return CelValue.Of(found < 0 ? -1L : Text.CodePoint(text, found));
    }

    private static string Map(string text, Func<char, bool> isMeant, int difference) =>
        string.Create(text.Length, (text, isMeant, difference), static (result, state) =>
        {
            for (var i = 0; i < result.Length; i++)
                result[i] = state.isMeant(state.text[i]) ? (char)(state.text[i] + state.difference) : state.text[i];
        });

    private static CelValue Replace(string text, string old, string with, long limit)
    {
        Effort.Search(text, old);
        var result = new StringBuilder();
        var from = 0;
        for (var at = 0; limit != 0; limit--)
        {
            var found = old.Length == 0 ? at : text.IndexOf(old, at, StringComparison.Ordinal);
            if (found < 0 || found > text.Length)
                break;
            if (result.Length + (long)with.Length > MaxLength)
                return TooLong;
            result.Append(text, from, found - from).Append(with);
            from = found + old.Length;
            // An empty text is found before each character, and at the end.
            at =
                old.Length > 0 ? from
                : found == text.Length ? found + 1
                : found + (char.IsHighSurrogate(text[found]) ? 2 : 1);
            if (at > text.Length)
                break;
        }
        return CelValue.Of(result.Append(text, from, text.Length - from).ToString());
    }

    private static CelValue SplitBy(string text, string separator, long limit)
    {
        Effort.Search(text, separator);
        if (limit == 0)
            return CelValue.Of(CelList.Of([]));
        var count = limit < 0 || limit > int.MaxValue ? int.MaxValue : (int)limit;
        if (separator.Length > 0)
            return CelValue.Of(CelList.Of([.. text.Split(separator, count).Select(CelValue.Of)]));
        var characters = new List<CelValue>();
        var at = 0;
        while (at < text.Length && characters.Count < count - 1)
        {
            var length = char.IsHighSurrogate(text[at]) && at + 1 < text.Length ? 2 : 1;
            characters.Add(CelValue.Of(text.Substring(at, length)));
            at += length;
        }
        if (at < text.Length)
            characters.Add(CelValue.Of(text[at..]));
        return CelValue.Of(CelList.Of(characters));
    }

    private static CelValue JoinAll(CelList list, string separator)
    {
        var result = new StringBuilder();
        foreach (var element in list)
        {
            if (element.Kind != CelKind.String)
                return element.IsError ? element : CelValue.Error("no such overload");
            if (result.Length + (long)separator.Length + element.AsString.Length > MaxLength)
                return TooLong;
            if (result.Length > 0 || !ReferenceEquals(separator, ""))
                result.Append(separator);
            result.Append(element.AsString);
        }
        // Skip the separator before the first element.
        return CelValue.Of(result.ToString(Math.Min(separator.Length, result.Length), Math.Max(0, result.Length - separator.Length)));
    }

    private static string Quote(string text)
    {
        var quoted = new StringBuilder("\"");
        foreach (var character in text)
        {
            var at = "\a\b\f\n\r\t\v\\\"".IndexOf(character, StringComparison.Ordinal);
            if (at >= 0)
                quoted.Append('\\').Append("abfnrtv\\\""[at]);
            else
                quoted.Append(character);
        }
        return quoted.Append('"').ToString();
    }

    /// <summary>Bounds the result size by assuming the most replacements: longest by shortest, and vice versa.</summary>
    private static CelEstimate ReplacedSize(CelEstimate text, CelEstimate old, CelEstimate with)
    {
        var (max, keptMax) =
            old.Min == 0 ? (text.Max == ulong.MaxValue ? text.Max : text.Max + 1, text.Max)
            : with.Max <= old.Min ? (0, text.Max)
            : (CelEstimate.Scale(text.Max, 1.0 / old.Min), 0UL);
        var (min, keptMin) =
            old.Max == 0 ? (text.Min == ulong.MaxValue ? text.Min : text.Min + 1, text.Min)
            : old.Max <= with.Min ? (0, text.Min)
            : (CelEstimate.Scale(text.Min, 1.0 / old.Max), 0UL);
        return new CelEstimate(min, max) * with + new CelEstimate(keptMin, keptMax);
    }
}
