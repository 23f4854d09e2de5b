using System.IO.Compression;
using System.Security.Cryptography;
using Ballast.ComponentBase.Commands;

namespace Ballast.Kubelet.Containerd;

/// <summary>An image archive as a plain file that several nodes can read. Pipes and gzip go through a temporary copy.</summary>
public sealed class ArchiveFile : IDisposable
{
    private readonly List<string> _copies = [];

    private ArchiveFile(string path) => (Name, Location) = path == "-" ? ("standard input", "/dev/stdin") : (path, Path.GetFullPath(path));

    /// <summary>What messages call it.</summary>
    internal string Name { get; }

    internal string Location { get; private set; }

    internal IReadOnlyList<ArchivedImage> Images { get; private set; } = [];

    /// <summary>The SHA-256 of the file as it was given.</summary>
    internal string Digest { get; private set; } = "";

    /// <summary>Those of its images.</summary>
    public IReadOnlyList<string> Names { get; private set; } = [];

    /// <summary>Opens a file or a pipe; <c>-</c> is standard input.</summary>
    /// <param name="isForOthers">It will only be sent to other machines, whose processors need not be like this one's.</param>
    /// <exception cref="UsageException">There is no such file, or it is no intact image archive.</exception>
    public static async Task<ArchiveFile> OpenAsync(string path, CancellationToken cancel, bool isForOthers = false)
    {
        var archive = new ArchiveFile(path);
        try
        {
            await archive.MakePlainAsync(cancel);
            await archive.CheckAsync(isForOthers, cancel);
            return archive;
        }
        catch
        {
            archive.Dispose();
            throw;
        }
    }

    /// <summary>The plain archive, to send to another machine.</summary>
    public Stream OpenRead() => File.OpenRead(Location);

    public void Dispose() => _copies.ForEach(File.Delete);

    private async Task MakePlainAsync(CancellationToken cancel)
    {
        if (!File.Exists(Location))
            throw new UsageException($"{Name} is not a file; create an archive with `docker save app:1 -o app.tar`");
        await using (var given = new FileStream(Location, FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 0))
        {
            if (!given.CanSeek)
                await CopyAsync(given, cancel);
        }
        await using var file = File.OpenRead(Location);
        Digest = Convert.ToHexStringLower(await SHA256.HashDataAsync(file, cancel));
        file.Position = 0;
        var isGzip = (file.ReadByte(), file.ReadByte()) == (0x1f, 0x8b);
        if (!isGzip)
            return;
        file.Position = 0;
        await using var gzip = new GZipStream(file, CompressionMode.Decompress);
        try
        {
            await CopyAsync(gzip, cancel);
        }
        catch (InvalidDataException)
        {
            throw new UsageException($"cannot load {Name}: its gzip data is damaged");
        }
    }

    private async Task CheckAsync(bool isForOthers, CancellationToken cancel)
    {
        await using var file = File.OpenRead(Location);
        try
        {
            Images = isForOthers ? [] : await ArchiveReader.ReadAsync(file, cancel);
            Names = isForOthers ? await ArchiveReader.NamesAsync(file, cancel) : [.. Images.Select(image => image.Name)];
        }
        catch (InvalidDataException e)
        {
            throw new UsageException($"cannot load {Name}: {e.Message}");
        }
    }

    private async Task CopyAsync(Stream source, CancellationToken cancel)
    {
        Location = Path.GetTempFileName();
        _copies.Add(Location);
        await using var copy = File.OpenWrite(Location);
        // A read from an idle pipe ignores the token.
        await source.CopyToAsync(copy, cancel).WaitAsync(cancel);
    }
}
