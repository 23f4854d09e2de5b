using System.Collections.Concurrent;
using System.Globalization;
using System.Text;

namespace Ballast.ApiMachinery.RegularExpressions;

/// <summary>A set of code points.</summary>
internal sealed class CharacterSet
{
    private const int Last = 0x10ffff;
    private const int LastWithCase = 0x1ffff;

    private static readonly HashSet<string> CategoryNames =
    [
        .. Enum.GetValues<UnicodeCategory>().Select(Abbreviation).Where(name => name != "--").SelectMany(name => new[] { name, name[..1] }),
    ];
    private static readonly ConcurrentDictionary<string, CharacterSet> Categories = new();
    private static readonly Lazy<Dictionary<string, CharacterSet>> Scripts = new(ReadScripts);
    private static readonly Lazy<(int[] Letters, CharacterSet[] Cases)> Letters = new(FindLetters);

    /// <summary>Sorted and disjoint.</summary>
    private readonly List<(int First, int Last)> _ranges;

    private CharacterSet(IEnumerable<(int First, int Last)> ranges)
    {
        _ranges = [];
        foreach (var range in ranges.OrderBy(r => r.First))
            if (_ranges.Count > 0 && range.First <= _ranges[^1].Last + 1)
                _ranges[^1] = (_ranges[^1].First, Math.Max(_ranges[^1].Last, range.Last));
            else
                _ranges.Add(range);
    }

    /// <summary>Excludes surrogates.</summary>
    public static CharacterSet All { get; } = new([(0, 0xd7ff), (0xe000, Last)]);

    public static CharacterSet AllButNewline { get; } = All.Except(Of('\n', '\n'));

    public int RangeCount => _ranges.Count;

    public static CharacterSet Of(int first, int last) => new([(first, last)]);

    public static CharacterSet Union(IEnumerable<CharacterSet> sets) => new(sets.SelectMany(set => set._ranges));

    public CharacterSet Except(CharacterSet other)
    {
        var left = new List<(int, int)>();
        var removed = 0;
        foreach (var (first, last) in _ranges)
        {
            var from = first;
            while (removed < other._ranges.Count && other._ranges[removed].Last < from)
                removed++;
            for (var i = removed; i < other._ranges.Count && other._ranges[i].First <= last; i++)
            {
                if (other._ranges[i].First > from)
                    left.Add((from, other._ranges[i].First - 1));
                from = Math.Max(from, other._ranges[i].Last + 1);
            }
            if (from <= last)
                left.Add((from, last));
        }
        return new(left);
    }

    /// <summary><c>\d</c>, <c>\s</c>, <c>\w</c>; null for any other letter.</summary>
    public static CharacterSet? Perl(char letter) =>
        letter switch
        {
            'd' => Posix("digit"),
            's' => Range("\t\n\f\r  "),
            'w' => Posix("word"),
            _ => null,
        };

    /// <summary><c>[:alpha:]</c> and its like.</summary>
    public static CharacterSet? Posix(string name) =>
        name switch
        {
            "alnum" => Range("09AZaz"),
            "alpha" => Range("AZaz"),
            "ascii" => Range("\0\x7f"),
            "blank" => Range("\t\t  "),
            "cntrl" => Range("\0\x1f\x7f\x7f"),
            "digit" => Range("09"),
            "graph" => Range("!~"),
            "lower" => Range("az"),
            "print" => Range(" ~"),
            "punct" => Range("!/:@[`{~"),
            "space" => Range("\t\r  "),
            "upper" => Range("AZ"),
            "word" => Range("09AZaz__"),
            "xdigit" => Range("09AFaf"),
            _ => null,
        };

    /// <summary><c>L</c>, <c>Lu</c>, <c>Greek</c>, <c>Any</c>: a general category or a script; null if there is none.</summary>
    public static CharacterSet? Category(string name) =>
        name == "Any" ? All
        : CategoryNames.Contains(name) ? Categories.GetOrAdd(name, FindCategory)
        : Scripts.Value.GetValueOrDefault(name);

    public bool Contains(int character)
    {
        for (var (low, high) = (0, _ranges.Count - 1); low <= high; )
        {
            var middle = (low + high) / 2;
            var (first, last) = _ranges[middle];
            if (character < first)
                high = middle - 1;
            else if (character > last)
                low = middle + 1;
            else
                return true;
        }
        return false;
    }

    /// <summary>For each letter in the set, all its cases: <c>k</c>, <c>K</c> and the Kelvin sign.</summary>
    public IEnumerable<CharacterSet> Cases()
    {
        var (letters, cases) = Letters.Value;
        foreach (var (first, last) in _ranges)
        {
            var found = Array.BinarySearch(letters, first);
            for (var i = found < 0 ? ~found : found; i < letters.Length && letters[i] <= last; i++)
                yield return cases[i];
        }
    }

    private static (int[], CharacterSet[]) FindLetters()
    {
        var others = Enumerable.Range(0, LastWithCase + 1).Where(code => Rune.IsValid(code) && Fold(code) != code).ToLookup(Fold);
        int[] letters = [.. others.SelectMany(cases => cases.Append(cases.Key)).Order()];
        return (letters, [.. letters.Select(Fold).Select(lower => new CharacterSet(others[lower].Append(lower).Select(c => (c, c))))]);

        // .NET leaves the long s alone.
        static int Fold(int code) => code == 'ſ' ? 's' : Rune.ToLowerInvariant(Rune.ToUpperInvariant(new(code))).Value;
    }

    /// <summary>Pairs of the first and the last of each range.</summary>
    private static CharacterSet Range(string ends) => new(ends.Chunk(2).Select(r => ((int)r[0], (int)r[1])));

    private static Dictionary<string, CharacterSet> ReadScripts()
    {
        using var table = new StreamReader(typeof(CharacterSet).Assembly.GetManifestResourceStream(typeof(CharacterSet), "scripts.txt")!);
        return table
            .ReadToEnd()
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(line => line[0] != '#')
            .Select(line => line.Split(' '))
            .ToDictionary(words => words[0], words => new CharacterSet(words[1..].Select(range => Ends(range.Split('-')))));

        static (int, int) Ends(string[] hex) => (Convert.ToInt32(hex[0], 16), Convert.ToInt32(hex[^1], 16));
    }

    private static CharacterSet FindCategory(string name)
    {
        var ranges = new List<(int, int)>();
        for (var code = 0; code <= Last; code++)
            if (
                !(code is >= 0xd800 and <= 0xdfff)
                && Abbreviation(CharUnicodeInfo.GetUnicodeCategory(code)).StartsWith(name, StringComparison.Ordinal)
            )
                ranges.Add((code, code));
        return new(ranges);
    }

    private static string Abbreviation(UnicodeCategory category) =>
        category switch
        {
            UnicodeCategory.UppercaseLetter => "Lu",
            UnicodeCategory.LowercaseLetter => "Ll",
            UnicodeCategory.TitlecaseLetter => "Lt",
            UnicodeCategory.ModifierLetter => "Lm",
            UnicodeCategory.OtherLetter => "Lo",
            UnicodeCategory.NonSpacingMark => "Mn",
            UnicodeCategory.SpacingCombiningMark => "Mc",
            UnicodeCategory.EnclosingMark => "Me",
            UnicodeCategory.DecimalDigitNumber => "Nd",
            UnicodeCategory.LetterNumber => "Nl",
            UnicodeCategory.OtherNumber => "No",
            UnicodeCategory.SpaceSeparator => "Zs",
            UnicodeCategory.LineSeparator => "Zl",
            UnicodeCategory.ParagraphSeparator => "Zp",
            UnicodeCategory.Control => "Cc",
            UnicodeCategory.Format => "Cf",
            UnicodeCategory.PrivateUse => "Co",
            UnicodeCategory.ConnectorPunctuation => "Pc",
            UnicodeCategory.DashPunctuation => "Pd",
            UnicodeCategory.OpenPunctuation => "Ps",
            UnicodeCategory.ClosePunctuation => "Pe",
            UnicodeCategory.InitialQuotePunctuation => "Pi",
            UnicodeCategory.FinalQuotePunctuation => "Pf",
            UnicodeCategory.OtherPunctuation => "Po",
            UnicodeCategory.MathSymbol => "Sm",
            UnicodeCategory.CurrencySymbol => "Sc",
            UnicodeCategory.ModifierSymbol => "Sk",
            UnicodeCategory.OtherSymbol => "So",
            _ => "--",
        };
}
