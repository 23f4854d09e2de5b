using System.Runtime.InteropServices;
using Ballast.Kubelet.Nodes;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;

namespace Ballast.Kubelet.Containerd;

/// <summary>The image of every pod's sandbox. It is the project's own, so that nothing has to be pulled before a pod can run.</summary>
internal static class PauseImage
{
    public const string Reference = "localhost/ballast/pause:1";

    /// <summary>
    /// Loads the image into a containerd that is set to use it and does not have it. Any other runtime has its own, and is left alone.
    /// </summary>
    public static async Task EnsureAsync(CriConnection connection, CancellationToken cancel)
    {
        if (
            await ContainerdSettings.ReportedAsync(connection, cancel) is null
            || await new CriImageService(connection).FindAsync(Reference, cancel) is not null
        )
            return;
        using var archive = new MemoryStream();
        await WriteAsync(archive, cancel);
        archive.Position = 0;
        await new ImageImport(connection).RunAsync(await ArchiveReader.ReadAsync(archive, cancel), archive, cancel);
    }

    /// <summary>Writes the program into its unpacked layer again if it is damaged there. Earlier releases did not sync it.</summary>
    public static async Task RepairAsync(ContainerdClient client, ILogger logger, CancellationToken cancel)
    {
        using var archive = new MemoryStream();
        await WriteAsync(archive, cancel);
        archive.Position = 0;
        var view = new ContainerdWire.NewSnapshotRequest
        {
            Snapshotter = await client.SnapshotterAsync(cancel),
            Key = $"ballast-{Guid.NewGuid():N}",
            Parent = (await ArchiveReader.ReadAsync(archive, cancel))[0].Layers.Single().DiffId,
        };
        try
        {
            await client.WithLeaseAsync(RepairAsync, cancel);
        }
        catch (RuntimeException e) when (e.IsNotFound)
        {
            // It is not unpacked yet.
        }

        async Task RepairAsync(ContainerdClient leased)
        {
            if ((await leased.Snapshots.ViewAsync(view, cancellationToken: cancel).Answer(cancel)).Mounts is not [{ Type: "bind" } layer])
                return;
            var file = Path.Combine(layer.Source, "pause");
            var program = PauseProgram.For(RuntimeInformation.ProcessArchitecture);
            if (File.Exists(file) && (await File.ReadAllBytesAsync(file, cancel)).SequenceEqual(program))
                return;
            logger.LogWarning("Writing the damaged pause program again {File}", file);
            Directory.CreateDirectory(layer.Source);
            await File.WriteAllBytesAsync(file, program, cancel);
            File.SetUnixFileMode(file, (UnixFileMode)0b111_101_101);
            await client.SyncLayersAsync(cancel);
        }
    }

    public static Task WriteAsync(Stream output, CancellationToken cancel) =>
        ImageArchive.WriteAsync(
            output,
            Reference,
            new ImageSettings(Machine.Architecture, ["/pause"], []),
            [ImageArchive.File("pause", PauseProgram.For(RuntimeInformation.ProcessArchitecture), executable: true)],
            cancel
        );
}
