using Ballast.Admin.Hosts;
using Ballast.Client;
using Ballast.ComponentBase.Commands;

namespace Ballast.Admin.Phases;

/// <summary>The ordered phases for each host role, and their runner.</summary>
public static class HostPhases
{
    /// <summary>The first control plane.</summary>
    public static IReadOnlyList<IPhase> Init { get; } =
    [
        new PreflightPhase(),
        new CertsPhase(),
        new KubeconfigPhase(),
        new EtcdPhase(),
        new ControlPlanePhase(),
        new LoadBalancerPhase(),
        new KubeletStartPhase(),
        new WaitControlPlanePhase(),
        new UploadConfigPhase(),
        new UploadCertsPhase(),
        new MarkControlPlanePhase(),
        new BootstrapTokenPhase(),
        new KubeletFinalizePhase(),
        new AddonPhase(),
        new WaitNodePhase(),
    ];

    /// <summary>The phases of <see cref="Init"/> that create what a cluster needs in its API. An upgrade runs them again.</summary>
    public static IReadOnlyList<IPhase> ClusterObjects { get; } =
    [.. Init.Where(p => p is UploadConfigPhase or BootstrapTokenPhase or AddonPhase)];

    /// <summary>
    /// Additional control planes. The kubelet comes first, because it has to bring etcd up while the quorum waits for it.
    /// </summary>
    public static IReadOnlyList<IPhase> JoinControlPlane { get; } =
    [
        new PreflightPhase(),
        new DownloadCertsPhase(),
        new CertsPhase(),
        new KubeconfigPhase(),
        new CheckEtcdPhase(),
        new CheckKeysPhase(),
        new LoadBalancerPhase(),
        new KubeletStartPhase(),
        new KubeProxyPhase(), // Before the node can get pods: only its manifest makes them wait for their network policies.
        new EtcdJoinPhase(),
        new ControlPlanePhase(),
        new WaitControlPlanePhase(),
        new MarkControlPlanePhase(),
        new BackupControllerPhase(),
        new WaitNodePhase(),
    ];

    public static IReadOnlyList<IPhase> JoinWorker { get; } =
    [new PreflightPhase(), new LoadBalancerPhase(), new KubeletStartPhase(), new KubeProxyPhase(), new WaitNodePhase()];

    /// <summary>A host that adds only its vote to the control planes' etcd.</summary>
    public static IReadOnlyList<IPhase> JoinWitness { get; } =
    [
        new PreflightPhase(),
        new DownloadCertsPhase(),
        new CertsPhase(),
        new WitnessPhase(),
        new CheckEtcdPhase(),
        new KubeletStartPhase(),
        new EtcdJoinPhase(),
        new WaitEtcdPhase(),
        new MarkWitnessPhase(),
    ];

    /// <summary>A host with an etcd member and nothing else.</summary>
    public static IReadOnlyList<IPhase> Etcd { get; } =
    [new PreflightPhase(), new DownloadCertsPhase(), new CertsPhase(), new EtcdPhase(), new KubeletStartPhase()];

    /// <summary>Such a host that joins a quorum.</summary>
    public static IReadOnlyList<IPhase> JoinEtcd { get; } =
    [new PreflightPhase(), new DownloadCertsPhase(), new CertsPhase(), new CheckEtcdPhase(), new KubeletStartPhase(), new EtcdJoinPhase()];

    /// <param name="phases">The phases.</param>
    /// <param name="name">One of them, or a part of one: <c>certs/apiserver</c>; <c>certs/all</c> is the same as <c>certs</c>.</param>
    /// <exception cref="ClusterException">There is none of that name.</exception>
    public static IPhase Find(IReadOnlyList<IPhase> phases, string name)
    {
        if (name.Split('/', 2) is not [var whole, var part])
            return Named(phases, name);
        var phase = Named(phases, whole);
        return part == "all" ? phase : Named(phase.Subphases, part);
    }

    /// <summary>The phases without the skipped ones. If only a sub-phase is skipped, the rest of its phase remains.</summary>
    public static IReadOnlyList<IPhase> Without(IReadOnlyList<IPhase> phases, IEnumerable<string> skipped)
    {
        var left = skipped.Select(name => Find(phases, name)).ToHashSet();
        return
        [
            .. phases
                .Where(p => !left.Contains(p))
                .SelectMany(p => p.Subphases.Any(left.Contains) ? p.Subphases.Where(part => !left.Contains(part)) : [p]),
        ];
    }

    private static IPhase Named(IReadOnlyList<IPhase> phases, string name) =>
        phases.FirstOrDefault(p => p.Name == name)
        ?? throw new ClusterException(
            $"there is no phase \"{name}\""
                + (
                    CommandLine.Nearest(name, phases.Select(p => p.Name)) is { } nearest
                        ? $", did you mean \"{nearest}\"?"
                        : $": choose from {string.Join(", ", phases.Select(p => p.Name))}"
                ),
            2
        );

    /// <summary>Lists the files that the phases would write, and which already exist.</summary>
    public static void List(IEnumerable<IPhase> phases, PhaseContext context)
    {
        foreach (var phase in phases)
        {
            context.Steps.Print($"{phase.Name}: {phase.Title}");
            foreach (var item in phase.Writes(context))
                context.Steps.Print($"  {item}{(Path.IsPathRooted(item) && Path.Exists(item) ? "  (exists, and is kept)" : "")}");
        }
    }

    /// <summary>Runs the phases in order. A failure does not roll back earlier phases.</summary>
    /// <exception cref="ClusterException">A phase has failed, or the kubelet that an earlier one has started does not stay up.</exception>
    public static async Task RunAsync(IEnumerable<IPhase> phases, PhaseContext context, CancellationToken cancel)
    {
        DaemonWatch? kubelet = null;
        foreach (var phase in phases)
        {
            context.Waiting = $"{phase.Name} on {context.Host.Name}";
            try
            {
                await context.Steps.RunAsync(
                    phase.Title,
                    token => kubelet?.GuardAsync(RunPhaseAsync, token) ?? RunPhaseAsync(token),
                    cancel
                );
                context.Waiting = "";
                if (phase is KubeletStartPhase && context.Neighbours is null)
                    kubelet = new(context.Paths, "kubelet", context.Time);
            }
            catch (Exception refused) when (refused.IsHttpFailure)
            {
                throw new ClusterException(
                    $"phase {phase.Name}: {context.Cluster.Server} refused the request or did not answer: {refused.ApiMessage}"
                )
                {
                    Hint = "finished steps are kept: run the command again when the endpoint answers",
                };
            }

            Task<string> RunPhaseAsync(CancellationToken token) => phase.RunAsync(context, token);
        }
    }
}
