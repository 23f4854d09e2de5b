using Ballast.Admin.Setup;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;
using Ballast.Client;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary><c>ballast status</c>, as an operator runs it on a control plane.</summary>
internal sealed class StatusRun(StandaloneServer host, Programs programs)
{
    /// <summary>Adds what <c>status</c> knows a control plane and its cluster by.</summary>
    public async Task PrepareAsync(CancellationToken cancel)
    {
        host.Files.KubeletKubeconfig(host.Paths);
        host.Files.KubeletConfigurationWithoutApiServer();
        host.Files.ControlPlane([host.EtcdUrl.OriginalString]);
        using var client = ClientFactory.Create(host.Kubeconfig, "bench");
        await ClusterObjects.EnsureKubeadmConfigurationAsync(client, host.Configuration, cancel);
    }

    /// <remarks>Its exit code says nothing, because these hosts have no kubelet.</remarks>
    /// <exception cref="WorkloadException">It has not listed all nodes.</exception>
    public async Task RunAsync(int nodes, CancellationToken cancel)
    {
        var output = Path.Combine(host.Paths.Logs, "status.log");
        var status = ChildProcess.Start(programs.Ballast, ["status", "--root-dir", host.Paths.Root], output);
        await status.FinishAsync(cancel);
        if (File.ReadLines(output).Count(line => line.StartsWith("node-", StringComparison.Ordinal)) < nodes)
            throw new WorkloadException($"status has not listed all nodes; its output ends:\n{status.LogTail()}");
    }
}
