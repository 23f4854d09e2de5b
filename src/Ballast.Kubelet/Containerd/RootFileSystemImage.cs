using System.Formats.Tar;

namespace Ballast.Kubelet.Containerd;

/// <summary>An image of the files in a tar file, as <c>docker import</c> makes one. They have to fit into memory.</summary>
public static class RootFileSystemImage
{
    /// <summary>Loads it into the containerd behind each of these sockets.</summary>
    public static async Task LoadAsync(string files, string image, IReadOnlyList<string> sockets, CancellationToken cancel)
    {
        var path = Path.GetTempFileName();
        try
        {
            await using (var archive = File.Create(path))
                await ImageArchive.WriteAsync(
                    archive,
                    image,
                    new(Nodes.Machine.Architecture, [], ["PATH=/usr/bin"]),
                    EntriesOf(files),
                    cancel
                );
            await Task.WhenAll(sockets.Select(socket => new ContainerdImages(socket).LoadAsync(path, cancel)));
        }
        finally
        {
            File.Delete(path);
        }
    }

    private static IEnumerable<TarEntry> EntriesOf(string files)
    {
        using var reader = new TarReader(File.OpenRead(files));
        while (reader.GetNextEntry() is { } entry)
            yield return entry;
    }
}
