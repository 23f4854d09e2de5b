using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;

namespace Ballast.Cel.Libraries;

/// <summary>A version as defined by semver.org. Build metadata is irrelevant for order and equality.</summary>
internal sealed partial record SemanticVersion(ulong Major, ulong Minor, ulong Patch, string Prerelease, string Build)
    : IComparable<SemanticVersion>
{
    /// <summary>Null if the text is not a version.</summary>
    public static SemanticVersion? Parse(string text)
    {
        if (Shape().Match(text) is not { Success: true } match)
            return null;
        return Number(match, 1) is { } major && Number(match, 2) is { } minor && Number(match, 3) is { } patch
            ? new(major, minor, patch, match.Groups[4].Value, match.Groups[5].Value)
            : null;
    }

    /// <summary>Also takes <c>v1.2</c> and <c>01.2.3</c>.</summary>
    public static SemanticVersion? ParseLoosely(string text)
    {
        var parts = (text.StartsWith('v') ? text[1..] : text).Split('.', 3);
        if (parts.Length < 3 && parts[^1].AsSpan().IndexOfAny('+', '-') >= 0)
            return null;
        for (var i = 0; i < parts.Length; i++)
            if (parts[i].Length > 1)
            {
                var trimmed = parts[i].TrimStart('0');
                parts[i] = trimmed.Length > 0 && char.IsAsciiDigit(trimmed[0]) ? trimmed : "0" + trimmed;
            }
        return Parse(string.Join('.', [.. parts, .. Enumerable.Repeat("0", 3 - parts.Length)]));
    }

    public int CompareTo(SemanticVersion? other)
    {
        if (other is null)
            return 1;
        var order = (Major, Minor, Patch).CompareTo((other.Major, other.Minor, other.Patch));
        if (order != 0 || Prerelease == other.Prerelease)
            return Math.Sign(order);
        // A release sorts after its prereleases.
        if (Prerelease.Length == 0 || other.Prerelease.Length == 0)
            return Prerelease.Length == 0 ? 1 : -1;
        var left = Prerelease.Split('.');
        var right = other.Prerelease.Split('.');
        return left.Zip(right).Select(p => Compare(p.First, p.Second)).FirstOrDefault(c => c != 0) is not 0 and var first
            ? first
            : left.Length.CompareTo(right.Length);
    }

    public bool Equals(SemanticVersion? other) => CompareTo(other) == 0;

    public override int GetHashCode() => HashCode.Combine(Major, Minor, Patch, Prerelease);

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Major}.{Minor}.{Patch}")
        + (Prerelease.Length > 0 ? "-" + Prerelease : "")
        + (Build.Length > 0 ? "+" + Build : "");

    private static int Compare(string left, string right)
    {
        var isLeftNumber = left.All(char.IsAsciiDigit);
        var isRightNumber = right.All(char.IsAsciiDigit);
        return isLeftNumber && isRightNumber
                ? BigInteger.Parse(left, CultureInfo.InvariantCulture).CompareTo(BigInteger.Parse(right, CultureInfo.InvariantCulture))
            : isLeftNumber ? -1
            : isRightNumber ? 1
            : Math.Sign(string.CompareOrdinal(left, right));
    }

    private static ulong? Number(Match match, int group) =>
        ulong.TryParse(match.Groups[group].ValueSpan, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    [GeneratedRegex(
        @"\A(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)"
            + @"(?:-((?:0|[1-9][0-9]*|[0-9]*[a-zA-Z-][0-9a-zA-Z-]*)(?:\.(?:0|[1-9][0-9]*|[0-9]*[a-zA-Z-][0-9a-zA-Z-]*))*))?"
            + @"(?:\+([0-9a-zA-Z-]+(?:\.[0-9a-zA-Z-]+)*))?\z",
        RegexOptions.NonBacktracking
    )]
    private static partial Regex Shape();
}
