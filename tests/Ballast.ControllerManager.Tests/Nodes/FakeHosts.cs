using System.Collections.Concurrent;
using System.Collections.Immutable;
using Ballast.Client;
using Ballast.Client.Fencing;
using Ballast.Client.Nodes;
using Ballast.Client.Remediation;
using Ballast.ControllerManager.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.Nodes;

/// <summary>The hosts behind a test's nodes, as the controller manager finds them, and the gate that it has to pass.</summary>
internal sealed class FakeHosts(TimeProvider time) : IKubelets, IRemediationGate
{
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<string, PermitGrants> _grants = [];

    /// <summary>Nobody reaches these, nor those whose name begins with "dead".</summary>
    public ImmutableHashSet<string> Gone { get; set; } = [];

    /// <summary>Only the controller manager's host does not reach these.</summary>
    public ImmutableHashSet<string> CutOff { get; set; } = [];

    /// <summary>Only the kernels of these answer.</summary>
    public ImmutableHashSet<string> WithoutKubelet { get; set; } = [];

    /// <summary>The uids that a node's kubelet names. The kubelets of other nodes do not know the question.</summary>
    public ConcurrentDictionary<string, string[]> ReadyPods { get; } = [];

    /// <summary>How long they take to name them.</summary>
    public TimeSpan AnswerDelay { get; set; }

    /// <summary>These say of every node that it is gone.</summary>
    public ImmutableHashSet<string> Liars { get; set; } = [];

    public RemediationDecision Decision { get; set; } = RemediationDecision.Allowed;

    public ConcurrentQueue<string> Remediations { get; } = [];

    public NodeAccess Access(ApiClient manager, string folder = "/nonexistent") => new(manager, this, this, $"{folder}/kubeconfig");

    public PermitGrants GrantsOf(string node) => _grants.GetOrAdd(node, _ => new(time));

    public bool IsGone(string node) => Gone.Contains(node) || node.StartsWith("dead", StringComparison.Ordinal);

    public bool Reaches(string node) => !IsGone(node) && !CutOff.Contains(node);

    public Task<bool> ProbeAsync(KubeletAddress node, TimeSpan timeout, CancellationToken cancel) =>
        WithinAsync(timeout, () => Reaches(node.Node), cancel);

    public async Task<bool?> ReachesAsync(KubeletAddress prober, KubeletAddress node, CancellationToken cancel) =>
        !Reaches(prober.Node) ? null
        : Liars.Contains(prober.Node) ? false
        : await WithinAsync(
            KubeletClient.IndirectProbeTimeout,
            () => prober.Node.StartsWith("cp", StringComparison.Ordinal) ? Reaches(node.Node) : !IsGone(node.Node),
            cancel
        );

    public async Task<ServingPods?> ServingPodsAsync(KubeletAddress node, CancellationToken cancel)
    {
        await Task.Delay(AnswerDelay, time, cancel);
        return Reaches(node.Node) && !WithoutKubelet.Contains(node.Node) ? new(ReadyPods.GetValueOrDefault(node.Node)?.ToHashSet()) : null;
    }

    public Task<bool?> RequestPermitAsync(KubeletAddress peer, CancellationToken cancel) =>
        throw new NotSupportedException("only nodes ask this");

    public Task<TimeSpan?> SinceGrantedAsync(KubeletAddress peer, string node, bool withdraw, CancellationToken cancel) =>
        Task.FromResult<TimeSpan?>(Reaches(peer.Node) ? GrantsOf(peer.Node).SinceGranted(node, withdraw) : null);

    public Task<RemediationDecision> TryBeginAsync(RemediationKind kind, V1ObjectReference target, string reason, CancellationToken cancel)
    {
        // As for the real gate, a question that is repeated after a conflict is the same action.
        if (Decision == RemediationDecision.Allowed && Remediations.LastOrDefault() != $"{kind.Name} {target.Name}")
            Remediations.Enqueue($"{kind.Name} {target.Name}");
        return Task.FromResult(Decision);
    }

    public Task<bool> IsPausedAsync(CancellationToken cancel) => Task.FromResult(Decision == RemediationDecision.Paused);

    private async Task<bool> WithinAsync(TimeSpan timeout, Func<bool> answers, CancellationToken cancel)
    {
        for (var start = time.GetTimestamp(); time.GetElapsedTime(start) < timeout; await Task.Delay(Round, time, cancel))
        {
            if (answers())
                return true;
        }
        return false;
    }
}
