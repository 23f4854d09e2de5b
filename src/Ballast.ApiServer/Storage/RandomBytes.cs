using System.Security.Cryptography;

namespace Ballast.ApiServer.Storage;

/// <summary>Unpredictable bytes for marks and identifiers. They are fetched in bulk, because each fetch is a system call.</summary>
internal static class RandomBytes
{
    private const int Fetched = 512;

    [ThreadStatic]
    private static ArraySegment<byte> _unused;

    public static void Fill(Span<byte> target)
    {
        if (_unused.Count < target.Length)
            _unused = RandomNumberGenerator.GetBytes(Math.Max(Fetched, target.Length));
        _unused.AsSpan(0, target.Length).CopyTo(target);
        _unused = _unused[target.Length..];
    }

    /// <summary>Version 4 of RFC 9562.</summary>
    public static string Uuid()
    {
        Span<byte> bytes = stackalloc byte[16];
        Fill(bytes);
        bytes[6] = (byte)(bytes[6] & 0x0F | 0x40);
        bytes[8] = (byte)(bytes[8] & 0x3F | 0x80);
        return new Guid(bytes, bigEndian: true).ToString();
    }
}
