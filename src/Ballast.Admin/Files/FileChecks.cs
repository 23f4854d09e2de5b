using System.Security.Cryptography;
using System.Text;

namespace Ballast.Admin.Files;

public static class FileChecks
{
    private const UnixFileMode OfOthers = (UnixFileMode)0b000_111_111;

    /// <summary>Also if a crash or a full disk has left it empty. A link, such as that of a masked unit, is the administrator's.</summary>
    public static bool IsMissing(string path) => new FileInfo(path) is { LinkTarget: null } and ({ Exists: false } or { Length: 0 });

    /// <summary>Whether others have more access than this. Less is no difference: hardening guides ask for that.</summary>
    public static bool IsMoreOpen(string path, UnixFileMode mode) =>
        new FileInfo(path).LinkTarget is null && (File.GetUnixFileMode(path) & ~mode & OfOthers) != 0;

    public static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
