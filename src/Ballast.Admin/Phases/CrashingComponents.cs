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
            // Another run would keep both the manifest and the stored configuration, which later control planes take.
            Hint =
                $"change a flag with ballast upgrade apply --extra-arg {crashing[0].Name}:FLAG=VALUE (FLAG- removes it), or correct "
                + $"{host.Paths.Manifest(crashing[0].Name)}; then run the same command again",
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
