using Ballast.Admin.Hosts;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.Drills.Targets;
using Ballast.Drills.Workloads;
using Ballast.Etcd;

namespace Ballast.Drills.Stages;

/// <summary>The cluster that is drilled.</summary>
/// <param name="Layout">Its hosts, as they were before the first fault.</param>
/// <param name="Api">An administrator's client of the endpoint, apart from the workload's.</param>
/// <param name="Etcd">A client of every member.</param>
/// <param name="Application">Null if there is no worker, or no image for it.</param>
internal sealed record Target(
    IDrillTarget Cluster,
    ClusterStatus Layout,
    ApiClient Api,
    EtcdClient Etcd,
    Application? Application,
    TimeProvider Time
)
{
    public const string Scheduler = "kube-scheduler";
    public const string ControllerManager = "kube-controller-manager";
    public const string ApiServer = "kube-apiserver";

    /// <summary>The scheduler and the controller manager listen there once they are ready to take over.</summary>
    private static readonly int[] CandidatePorts = [10257, 10259];

    public IReadOnlyList<string> ControlPlanes => Named("control-plane");

    public IReadOnlyList<string> Workers => Named("worker");

    public IReadOnlyList<string> Members => [.. Layout.Etcd.Select(m => m.Name)];

    /// <summary>Whether the endpoint is known to be served by Ballast's load balancer, and not by HAProxy or one of the user's.</summary>
    public bool HasBuiltinFront => Cluster.BalancersAreBuiltin ?? Layout.VirtualAddress is not null;

    public Task<ClusterStatus> StatusAsync(CancellationToken cancel) => Cluster.StatusAsync(cancel);

    /// <summary>Why the cluster is not at full strength; null if it is.</summary>
    public async Task<string?> ProblemAsync(CancellationToken cancel)
    {
        foreach (var host in (Cluster.Local?.Hosts ?? []).Where(h => h.IsControlPlane).Select(h => h.Host))
        {
            foreach (var port in CandidatePorts)
            {
                if (!await ListeningPort.AnswersAsync(host.Address, port, cancel))
                    return $"nothing listens on port {port} of {host.Name}";
            }
        }

        return (Application is null ? null : await Application.SpreadAsync(cancel)) ?? ProblemIn(await StatusAsync(cancel));
    }

    private static string? ProblemIn(ClusterStatus status) =>
        status
            .Problems.Concat(
                status.Budget.Parts.Where(p => p.Healthy < p.Members).Select(p => $"{p.Name}: {p.Healthy} of {p.Members} are healthy")
            )
            .Concat(status.Hosts.Where(h => h.Node is not ("" or "Ready")).Select(h => $"node {h.Name} is {h.Node}"))
            .FirstOrDefault();

    private string[] Named(string role) => [.. Layout.Hosts.Where(h => h.Role == role).Select(h => h.Name)];
}
