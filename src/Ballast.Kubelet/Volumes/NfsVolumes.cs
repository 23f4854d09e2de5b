using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Stats;
using k8s.Models;

namespace Ballast.Kubelet.Volumes;

/// <summary>Mounts <c>nfs</c> volumes with the machine's <c>mount</c>, whose helper finds the server and agrees on a version.</summary>
/// <param name="mounter">A program that is given the whole command to run; null for none.</param>
internal sealed class NfsVolumes(string? mounter = null)
{
    public const string Kind = "nfs";

    /// <summary>Does nothing if it is mounted. As upstream, <c>fsGroup</c> does not apply: the server decides who owns the files.</summary>
    /// <exception cref="RuntimeException">It cannot be mounted.</exception>
    public async Task<MountedVolume> SetUpAsync(
        string folder,
        V1NFSVolumeSource source,
        IEnumerable<string> options,
        bool readOnly,
        CancellationToken cancel
    )
    {
        readOnly |= source.ReadOnlyProperty == true;
        if (!IsMounted(folder))
        {
            Directory.CreateDirectory(folder);
            var all = string.Join(',', readOnly ? options.Append("ro") : options);
            string[] command =
            [
                "mount",
                "-t",
                "nfs",
                .. all.Length > 0 ? ["-o", all] : Array.Empty<string>(),
                "--",
                Export(source),
                folder,
            ];
            var result = await (mounter is null ? new ProcessSpec(command[0], command[1..]) : new(mounter, command)).RunAsync(cancel);
            if (result.ExitCode != 0)
                throw new RuntimeException($"mount failed: {result.Error.ReplaceLineEndings(" ").Trim()}{Hint}");
        }
        return new(folder, readOnly) { Measure = VolumeUsage.OfFileSystem(folder) };
    }

    private string Hint =>
        mounter is not null || File.Exists("/sbin/mount.nfs") ? "" : " (the node lacks mount.nfs: install nfs-common or nfs-utils)";

    /// <summary>Without touching the folder itself, which hangs while its server is down.</summary>
    private static bool IsMounted(string folder) =>
        MountTable.Below(Path.GetDirectoryName(folder)!).Any(mount => Path.GetFileName(mount) == Path.GetFileName(folder));

    private static string Export(V1NFSVolumeSource source) =>
        IPAddress.TryParse(source.Server, out var address) && address.AddressFamily == AddressFamily.InterNetworkV6
            ? $"[{address}]:{source.Path}"
            : $"{source.Server}:{source.Path}";
}
