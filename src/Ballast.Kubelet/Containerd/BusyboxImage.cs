using System.Formats.Tar;
using Ballast.ComponentBase.Processes;

namespace Ballast.Kubelet.Containerd;

/// <summary>An image of this machine's own busybox, for pods that must run without a registry.</summary>
public static class BusyboxImage
{
    /// <summary>Writes an archive for <see cref="ContainerdImages"/>, with every applet in <c>/bin</c>.</summary>
    /// <param name="busybox">The program's path.</param>
    /// <param name="path">The archive's path.</param>
    /// <param name="image">The image's whole name. Each name makes another image.</param>
    /// <param name="architecture">What the image claims to be for; null for this machine.</param>
    public static async Task WriteAsync(string busybox, string path, string image, string? architecture, CancellationToken cancel)
    {
        var applets = (await WordsAsync(busybox, "--list", cancel)).Where(name => name != "busybox");
        var libraries = (await WordsAsync("ldd", busybox, cancel)).Where(word => word.StartsWith('/'));
        IEnumerable<TarEntry> files =
        [
            ImageArchive.File("bin/busybox", await File.ReadAllBytesAsync(busybox, cancel), executable: true),
            .. libraries.Select(file => ImageArchive.File(file[1..], File.ReadAllBytes(file), executable: true)),
            .. applets.Select(name => new UstarTarEntry(TarEntryType.SymbolicLink, "bin/" + name)
            {
                LinkName = "busybox",
                ModificationTime = DateTimeOffset.UnixEpoch,
            }),
            new UstarTarEntry(TarEntryType.Directory, "tmp")
            {
                Mode = (UnixFileMode)0b1_111_111_111,
                ModificationTime = DateTimeOffset.UnixEpoch,
            },
        ];
        var settings = new ImageSettings(architecture ?? Nodes.Machine.Architecture, [], ["PATH=/bin", $"IMAGE={image}"]);
        await using var archive = File.Create(path);
        await ImageArchive.WriteAsync(archive, image, settings, files, cancel);
    }

    /// <summary>Loads the image into the containerd behind each of these sockets.</summary>
    public static async Task LoadAsync(string busybox, string image, IReadOnlyList<string> sockets, CancellationToken cancel)
    {
        var archive = Path.GetTempFileName();
        try
        {
            await WriteAsync(busybox, archive, image, architecture: null, cancel);
            await Task.WhenAll(sockets.Select(socket => new ContainerdImages(socket).LoadAsync(archive, cancel)));
        }
        finally
        {
            File.Delete(archive);
        }
    }

    /// <summary>Its exit code does not count: ldd fails for a static program.</summary>
    private static async Task<string[]> WordsAsync(string program, string argument, CancellationToken cancel) =>
        (await new ProcessSpec(program, argument).RunAsync(cancel)).Output.Split([' ', '\t', '\n'], StringSplitOptions.RemoveEmptyEntries);
}
