namespace Ballast.Admin.Certificates.Rotation;

/// <summary>The hashes of the key that a server encrypts or signs with, and of all that it accepts.</summary>
internal sealed record LoadedKeys(string? Writes, IReadOnlyList<string> Reads);

/// <summary>An API server's answer at <c>/debug/keys</c>.</summary>
/// <param name="OldTokenUsers">Who has shown a token of another than the signing key in the last minute.</param>
internal sealed record KeysReport(LoadedKeys Secrets, LoadedKeys ServiceAccounts, IReadOnlyList<string> OldTokenUsers)
{
    public const string Path = "debug/keys";
}
