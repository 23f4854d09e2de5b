using System.Reflection;

namespace Ballast.Admin;

/// <summary>The release and the commit that this program was built from, like <c>v0.4.0-g1a2b3c4d</c>. It is a valid image tag.</summary>
public static class BallastVersion
{
    // Only the executable knows the commit, or each commit would rebuild every assembly.
    public static string Text { get; } =
        $"v{Assembly.GetEntryAssembly()!.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion}";

    /// <summary>The release of such a text, which orders builds; null if it names none.</summary>
    public static Version? ReleaseOf(string? text) =>
        Version.TryParse(text?.TrimStart('v').Split('-', '+')[0], out var release) ? release : null;
}
