using Ballast.Admin.Hosts;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Ageing;

/// <summary>How many a cluster has of all that could leak. The labels of series are among a process's objects.</summary>
internal static class Census
{
    /// <summary>The process of each of Ballast's own components, by <c>component@host</c>.</summary>
    public static Dictionary<string, int> Daemons(TestCluster cluster) =>
        (
            from host in Directory.GetDirectories(cluster.HostsFolder)
            from process in new HostProcesses(new(host)).List()
            where
                process.Component.StartsWith("kube", StringComparison.Ordinal)
                || process.Component is "load-balancer" or "backup-controller"
            orderby process.StartTicks // A child looks like its parent until it has started its program.
            select ($"{process.Component}@{Path.GetFileName(host)}", process.Id)
        )
            .DistinctBy(daemon => daemon.Item1)
            .ToDictionary();

    public static async Task<Dictionary<string, int>> OfAsync(TestCluster cluster)
    {
        var keys = (await cluster.EtcdctlAsync("get", "", "--prefix", "--keys-only")).MustSucceed().Lines;
        var files = (await Shell.RunAsync("find", [cluster.HostsFolder, "-xdev", "-printf", "%P\\n"])).Lines;
        var counts = keys.SelectMany(key => Above("keys", key))
            .Concat(files.SelectMany(file => Above("files", file)))
            .CountBy(place => place)
            .ToDictionary();
        foreach (var (daemon, process) in Daemons(cluster))
        {
            counts[$"{daemon}: descriptors"] = Directory.GetFileSystemEntries($"/proc/{process}/fd").Length;
            foreach (var (what, count) in await LiveObjects.OfAsync(process, Path.Combine(cluster.DataDirectory, "dump")))
                counts[$"{daemon}: {what}"] = count;
        }
        return counts;
    }

    private static IEnumerable<string> Above(string what, string path) =>
        Enumerable.Range(0, path.Length).Where(i => path[i] == '/').Select(i => $"{what} below {path[..i]}/");
}
