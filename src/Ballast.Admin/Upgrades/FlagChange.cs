using System.Net;
using Ballast.Admin.Pki;

namespace Ballast.Admin.Upgrades;

/// <summary>The values of one flag before and after a change, and ways to compare them. A flag that is not given has none.</summary>
internal sealed record FlagChange(IReadOnlyList<string> Before, IReadOnlyList<string> After)
{
    public bool IsChanged => !Before.SequenceEqual(After);

    public bool IsGivenBothTimes => Before.Count > 0 && After.Count > 0;

    /// <summary>Each value may be a list with commas.</summary>
    public FlagChange Items => new(Split(Before), Split(After));

    public bool Overlaps => Before.Intersect(After).Any();

    /// <summary>Whether every range is still there at its place, if only as the start of a wider one.</summary>
    public bool KeepsRanges =>
        Items.After.Count >= Items.Before.Count && Items.Before.Zip(Items.After).All(pair => Widens(pair.First, pair.Second));

    /// <summary>The certificates or keys in the files that it names.</summary>
    public FlagChange PemBlocks => new([.. Before.SelectMany(BlocksIn)], [.. After.SelectMany(BlocksIn)]);

    /// <summary>True also if a file cannot be read yet: it may still be copied, and without it the component is rolled back.</summary>
    public bool KeepsAPemBlock => PemBlocks is { IsGivenBothTimes: false } or { Overlaps: true };

    /// <summary>What a switch is changed to, in any of Go's spellings; null if it stays or is left out.</summary>
    public bool? SwitchedTo => IsChanged && After is [.., var value] ? value.ToLowerInvariant() is "true" or "t" or "1" : null;

    public FlagChange Or(params IReadOnlyList<string> defaults) =>
        new(Before.Count > 0 ? Before : defaults, After.Count > 0 ? After : defaults);

    private static List<string> Split(IEnumerable<string> values) =>
        [.. values.SelectMany(value => value.Split(',', StringSplitOptions.TrimEntries))];

    private static bool Widens(string before, string after) =>
        before == after
        || (
            IPNetwork.TryParse(before, out var narrow)
            && IPNetwork.TryParse(after, out var wide)
            && wide.BaseAddress.Equals(narrow.BaseAddress)
            && wide.PrefixLength <= narrow.PrefixLength
        );

    private static IEnumerable<string> BlocksIn(string file) =>
        PemText.Blocks(File.Exists(file) ? File.ReadAllText(file) : "").Select(block => block.ReplaceLineEndings(""));
}
