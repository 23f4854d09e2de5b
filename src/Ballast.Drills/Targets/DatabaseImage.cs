using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Processes;

namespace Ballast.Drills.Targets;

/// <summary>An image of PostgreSQL and Patroni from this machine's repositories. The packages are unpacked, not installed.</summary>
/// <param name="load">Makes an image of a tar file with a root file system, and loads it through CRI sockets.</param>
public sealed class DatabaseImage(DrillImage.Loader load)
{
    private const string Name = "localhost/ballast/drill-database:1";

    /// <summary>With an empty status, apt fetches all that the packages need. Perl, JIT and the like are then left out.</summary>
    private static string Script => EmbeddedScript.Read(typeof(DatabaseImage), "build-database-image.sh");

    private readonly HashSet<string> _loaded = [];

    /// <returns>Its name; null if the hosts run no containers.</returns>
    /// <exception cref="ClusterException">This machine cannot make it.</exception>
    public async Task<string?> LoadAsync(IEnumerable<HostPaths> hosts, CancellationToken cancel)
    {
        if (hosts.Select(KubeletDaemon.CriSocket).OfType<string>().ToList() is not { Count: > 0 } sockets)
            return null;
        if (InstalledPrograms.Find("apt-get") is null)
            throw new ClusterException("it needs apt, to fetch PostgreSQL and Patroni");
        if (!_loaded.IsSupersetOf(sockets))
            await MakeAsync(sockets, cancel);
        _loaded.UnionWith(sockets);
        return Name;
    }

    /// <summary>Writes the image's root file system as a tar file into an empty folder.</summary>
    /// <returns>The file's path.</returns>
    /// <exception cref="ClusterException">This machine cannot make it.</exception>
    public static async Task<string> FetchFilesAsync(string folder, IEnumerable<string> morePackages, CancellationToken cancel)
    {
        var script = new ProcessSpec("sh", ["-ec", Script, "sh", .. morePackages])
        {
            WorkingDirectory = folder,
            Timeout = TimeSpan.FromMinutes(10),
        };
        if ((await script.RunAsync(cancel)).Failure is { } failure)
            throw new ClusterException($"PostgreSQL and Patroni could not be fetched: {failure}");
        return Path.Combine(folder, "files.tar");
    }

    private async Task MakeAsync(IReadOnlyList<string> sockets, CancellationToken cancel)
    {
        var folder = Directory.CreateTempSubdirectory("ballast-drill-");
        try
        {
            await load(await FetchFilesAsync(folder.FullName, morePackages: [], cancel), Name, sockets, cancel);
        }
        catch (UsageException down)
        {
            throw new ClusterException(down.Message);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
