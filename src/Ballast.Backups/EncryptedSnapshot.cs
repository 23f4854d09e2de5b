using System.IO.Compression;

namespace Ballast.Backups;

/// <summary>A snapshot as <c>gzip | age --passphrase</c> would make it. <see cref="SnapshotInput"/> opens it.</summary>
internal static class EncryptedSnapshot
{
    public const string Suffix = ".gz.age";

    /// <returns>A file beside the snapshot that goes when it is closed.</returns>
    public static async Task<FileStream> CreateAsync(string snapshot, BackupKey key, CancellationToken cancel)
    {
        await using var compressed = PrivateFile.Create(snapshot + ".gz", FileOptions.DeleteOnClose);
        await using (var plain = File.OpenRead(snapshot))
        await using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest, leaveOpen: true))
            await plain.CopyToAsync(gzip, cancel);
        compressed.Position = 0;
        var encrypted = PrivateFile.Create(snapshot + Suffix, FileOptions.DeleteOnClose);
        try
        {
            key.Encrypt(compressed, encrypted, cancel);
            encrypted.Position = 0;
            return encrypted;
        }
        catch
        {
            await encrypted.DisposeAsync();
            throw;
        }
    }
}
