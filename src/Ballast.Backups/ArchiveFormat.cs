using Ballast.Backups.Encryption;

namespace Ballast.Backups;

/// <summary>A way in which a snapshot is packed. It is recognised by its first bytes, because names get lost on the way.</summary>
/// <param name="Name">For a compressor, also its program.</param>
internal sealed record ArchiveFormat(string Name, params string[] Flags)
{
    public static readonly ArchiveFormat Zip = new("zip");
    public static readonly ArchiveFormat Tar = new("tar");
    public static readonly ArchiveFormat Encrypted = new("age");

    private const int TarMagicAt = 257;

    /// <summary>Null if the file is not packed.</summary>
    public static ArchiveFormat? Of(string path)
    {
        using var file = File.OpenRead(path);
        return HeadOf(file) switch
        {
            var head when SnapshotFile.IsDatabase(head) => null,
            var head when head.AsSpan().StartsWith(Age.Magic) => Encrypted,
            var head when head.AsSpan(TarMagicAt).StartsWith("ustar"u8) => Tar,
            [0x50, 0x4B, 3, 4, ..] or [0x50, 0x4B, 5, 6, ..] => Zip,
            // Not GZipStream, which takes a truncated file for a whole one.
            [0x1F, 0x8B, ..] => new("gzip"),
            // pzstd begins with a skippable frame.
            [0x28, 0xB5, 0x2F, 0xFD, ..] or [>= 0x50 and <= 0x5F, 0x2A, 0x4D, 0x18, ..] => new("zstd", "--long=31"),
            [0xFD, 0x37, 0x7A, 0x58, 0x5A, 0, ..] => new("xz"),
            [0x42, 0x5A, 0x68, ..] => new("bzip2"),
            _ => null,
        };
    }

    /// <summary>Enough to recognise any format, padded with zeros.</summary>
    public static byte[] HeadOf(Stream content)
    {
        var head = new byte[512];
        content.ReadAtLeast(head, head.Length, throwOnEndOfStream: false);
        return head;
    }
}
