using Ballast.Admin;
using Ballast.ComponentBase.Processes;

namespace Ballast.Backups;

/// <summary>Takes a snapshot out of its layers of encryption, compression and archives.</summary>
internal sealed class Unpacker
{
    /// <summary>A compressed snapshot in a compressed tar has three. An archive can also contain itself.</summary>
    private const int MaxLayers = 3;

    /// <summary>Twice the largest quota that etcd recommends.</summary>
    public long MaxBytes { get; init; } = 16L << 30;

    public Func<string, string?> FindProgram { get; init; } = InstalledPrograms.Find;

    /// <summary>Makes an owner-only file, also of one that is not packed.</summary>
    /// <param name="plain">In a private folder, which the caller removes.</param>
    public async Task UnpackAsync(string path, string plain, string? keyFile, CancellationToken cancel)
    {
        for (var (layer, from) = (0, path); layer < MaxLayers; (layer, from) = (layer + 1, plain))
        {
            await UnpackLayerAsync(from, plain + ".part", keyFile, cancel);
            File.Move(plain + ".part", plain, overwrite: true);
            if (ArchiveFormat.Of(plain) is null)
                return;
        }
        throw Unsupported(path, $"it is packed more than {MaxLayers} times");
    }

    private async Task UnpackLayerAsync(string from, string to, string? keyFile, CancellationToken cancel)
    {
        await using var output = PrivateFile.Create(to);
        if (ArchiveFormat.Of(from) is not { } format)
        {
            await using var input = File.OpenRead(from);
            await input.CopyToAsync(output, cancel);
            return;
        }
        try
        {
            if (format == ArchiveFormat.Zip || format == ArchiveFormat.Tar)
                await ArchiveEntries.ReadAsync(from, format, CopyAsync);
            else if (format == ArchiveFormat.Encrypted)
                Decrypt(from, output, keyFile, cancel);
            else
                await DecompressAsync(from, format, CopyAsync, cancel);
        }
        catch (Exception damage) when (damage is InvalidDataException or EndOfStreamException or FormatException or OverflowException)
        {
            throw SnapshotFile.Damaged(from, $"the {format.Name} archive is cut off or damaged ({damage.Message.TrimEnd('.')})");
        }
        catch (NotSupportedException feature)
        {
            throw Unsupported(from, feature.Message.TrimEnd('.'));
        }

        async Task CopyAsync(Stream content)
        {
            var buffer = new byte[1 << 16];
            while (await content.ReadAsync(buffer, cancel) is > 0 and var read)
            {
                if (output.Position + read > MaxBytes)
                    throw Unsupported(from, $"it holds more than {MaxBytes >> 30} GiB");
                await output.WriteAsync(buffer.AsMemory(0, read), cancel);
            }
        }
    }

    private static void Decrypt(string path, Stream output, string? keyFile, CancellationToken cancel)
    {
        using var input = File.OpenRead(path);
        if (!BackupKey.Require(keyFile, path).TryDecrypt(input, output, cancel))
            throw BackupKey.Wrong(path);
    }

    private async Task DecompressAsync(string path, ArchiveFormat format, Func<Stream, Task> read, CancellationToken cancel)
    {
        var program = FindProgram(format.Name)
            ?? throw new ClusterException($"{path} is compressed with {format.Name}, which is missing on this machine")
            {
                Hint = $"install it, or unpack the file elsewhere: {format.Name} -dc {path} > snapshot.db",
            };
        // Some of these programs skip a link.
        var file = File.ResolveLinkTarget(Path.GetFullPath(path), returnFinalTarget: true)?.FullName ?? Path.GetFullPath(path);
        using var process = new ProcessSpec(program, ["-dc", .. format.Flags, file]).Start();
        try
        {
            var error = process.StandardError.ReadToEndAsync(cancel);
            await read(process.StandardOutput.BaseStream);
            await process.WaitForExitAsync(cancel);
            if (process.ExitCode != 0)
                throw new InvalidDataException((await error).Trim().Split('\n')[0].Split(": ")[^1].TrimEnd(';', ' '));
        }
        finally
        {
            process.Kill();
        }
    }

    private static ClusterException Unsupported(string path, string reason) =>
        new($"{path} cannot be unpacked: {reason}") { Hint = "unpack it yourself, and name the snapshot; nothing was touched" };
}
