using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;

namespace Ballast.Admin.Phases;

/// <summary>No phase needs the controller manager or the scheduler, so all would succeed although one dies of a mistyped flag.</summary>
internal static class CrashingComponents
{
    private static readonly string[] Components = ["kube-controller-manager", "kube-scheduler"];

    /// <exception cref="ClusterException">One does not stay up on this host; has its last error.</exception>
    public static async Task RefuseAsync(Host host, TimeProvider time, CancellationToken cancel)
    {
        var logs = await Task.WhenAll(Components.Select(component => LogOfCrashesAsync(host, component, time, cancel)));
        var crashing = Components.Zip(logs, (name, log) => (Name: name, Log: log)).Where(c => c.Log is not null).ToList();
        if (crashing.Count == 0)
            return;
        throw new ClusterException(string.Join("; ", crashing.Select(c => $"{c.Name} keeps crashing: {c.Log!.LastWords()}")))
        {
            Hint =
                $"correct your configuration, delete {string.Join(" and ", crashing.Select(c => host.Paths.Manifest(c.Name)))}, "
                + "and run the command again: it keeps manifests that exist",
        };
    }

    private static async Task<PodLog?> LogOfCrashesAsync(Host host, string component, TimeProvider time, CancellationToken cancel)
    {
        var manifest = host.Paths.Manifest(component);
        if (!File.Exists(manifest) || await new DaemonWatch(host.Paths, component, time).SettleAsync(cancel) is null)
            return null;
        return PodLog.Find(host, component, File.GetLastWriteTimeUtc(manifest)) is { Restarts: > 0 } log ? log : null;
    }
}
