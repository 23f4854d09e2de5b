using System.Text.RegularExpressions;

namespace Ballast.Admin.Pki;

/// <summary>
/// The text of the backups' key file: a key in base64 on each line. The first encrypts, and the others only read. They share one file, so
/// whatever copies the key copies them all.
/// </summary>
public static partial class BackupKeyRing
{
    /// <summary>A key ends with its padding, so it may be wrapped, and files may be joined without a line break.</summary>
    public static IReadOnlyList<string> KeysIn(string? text) =>
        [.. Key().Matches(string.Concat((text ?? "").Split())).Select(key => key.Value)];

    /// <summary>The keys of both, in this order.</summary>
    public static string Union(string first, string second) => string.Join('\n', KeysIn(first).Union(KeysIn(second))) + "\n";

    /// <summary>
    /// What a host has after it was given an operator's file. A copy from before a rotation neither takes that back nor drops a key.
    /// A single key is just replaced, so that a cluster without a rotation keeps a file that 0.10.0 can read.
    /// </summary>
    /// <param name="present">Null if the host has none.</param>
    public static string Merge(string? present, string given) =>
        present is null || KeysIn(present).Count < 2 ? given
        : KeysIn(given) is [var first, ..] && KeysIn(present).Contains(first) ? Union(present, given)
        : Union(given, present);

    [GeneratedRegex("[^=]+=*")]
    private static partial Regex Key();
}
