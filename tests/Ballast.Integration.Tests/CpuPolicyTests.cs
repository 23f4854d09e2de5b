using Ballast.Admin.Hosts;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests;

/// <summary>Which processes run under SCHED_BATCH.</summary>
public sealed class CpuPolicyTests
{
    /// <summary>Runs a command to its end and names its last policy. A parent that never waits keeps it readable.</summary>
    private const string LastPolicy = """
        sh -c '"$@" >/dev/null 2>&1 & echo $! $$; exec sleep 120' sh "$@" | {
          read -r child parent
          until grep -q zombie /proc/$child/status; do sleep 0.1; done
          chrt --pid $child
          kill $parent
        }
        """;

    [Theory]
    [InlineData("kube-apiserver", "--other", "SCHED_BATCH")]
    [InlineData("kube-controller-manager", "--other", "SCHED_BATCH")]
    [InlineData("kube-scheduler", "--other", "SCHED_BATCH")]
    [InlineData("kube-scheduler", "--idle", "SCHED_IDLE")]
    [InlineData("load-balancer", "--other", "SCHED_OTHER")]
    public async Task The_control_plane_chooses_batch_unless_an_administrator_chose(string component, string given, string policy)
    {
        // Without flags each one refuses to start.
        var result = await Shell.RunAsync("sh", ["-c", LastPolicy, "sh", "chrt", given, "0", TestCluster.Program, component]);

        Assert.Contains(policy, result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("lb", "SCHED_BATCH")]
    [InlineData("containerd", "SCHED_OTHER")]
    public async Task Daemons_of_hosts_that_share_a_machine_run_as_batch_but_containers_do_not(string daemon, string policy)
    {
        var paths = new HostPaths(Directory.CreateTempSubdirectory("ballast-policy-").FullName);
        try
        {
            new Daemon(daemon, ["sh", "-c", "chrt --pid $$; exec sleep 120"]).EnsureRunning(paths);
            var log = paths.DaemonLog(daemon);
            await TestCluster.EventuallyAsync(
                async () => File.Exists(log) && (await File.ReadAllTextAsync(log)).Contains(policy, StringComparison.Ordinal),
                TimeSpan.FromSeconds(30),
                policy
            );
        }
        finally
        {
            await new HostProcesses(paths).KillAsync(TimeProvider.System, CancellationToken.None);
            Directory.Delete(paths.Root, recursive: true);
        }
    }
}
