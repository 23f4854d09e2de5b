using Ballast.Client;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Kubelet.Nodes;

/// <summary>Renews the Node's Lease in <c>kube-node-lease</c>: the heartbeat by which the cluster detects a dead node.</summary>
/// <param name="node">The registered Node, which owns the Lease; null while there is none.</param>
internal sealed class NodeLease(
    ApiClient api,
    string nodeName,
    TimeSpan duration,
    Func<V1Node?> node,
    TimeProvider time,
    ILogger<NodeLease> logger
)
{
    private const string Namespace = "kube-node-lease";
    private const double RenewFraction = 0.25;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly ResourceClient<V1Lease> _leases = api.Resources<V1Lease>();
    private V1Lease? _lease;
    private bool _wasRead;
    private volatile TaskCompletionSource _hurried = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Raised after a renewal, with the timestamp from before it was sent.</summary>
    public event Action<long>? WasRenewed;

    /// <summary>Null to renew it whoever else does.</summary>
    public NodeClaim? Claim { get; init; }

    /// <summary>Renews it now, unless that is under way.</summary>
    public void Hurry() => _hurried.TrySetResult();

    /// <exception cref="DuplicateNodeException">Another machine has the Node.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            var wait = duration * RenewFraction;
            try
            {
                var sent = time.GetTimestamp();
                if (await TryRenewAsync(cancel))
                    WasRenewed?.Invoke(sent);
                else
                    wait = RetryInterval;
            }
            catch (HttpOperationException e) when (e.IsConflict || e.IsNotFound || e.IsAlreadyExists)
            {
                _lease = null; // Someone touched it: read it anew. Without its namespace it cannot be made yet.
                wait = RetryInterval;
            }
            catch (Exception e) when (!cancel.IsCancellationRequested && e is not DuplicateNodeException)
            {
                if (e is HttpOperationException)
                    Claim?.NoteRefusal();
                logger.LogInformation("Failed to update lease, will retry {Lease}: {Error}", nodeName, e.ApiMessage);
                wait = RetryInterval;
            }
            _hurried = new(TaskCreationOptions.RunContinuationsAsynchronously);
            await await Task.WhenAny(Task.Delay(wait, time, cancel), _hurried.Task);
        }
    }

    /// <returns>False while another machine may still have it.</returns>
    private async Task<bool> TryRenewAsync(CancellationToken cancel)
    {
        _lease ??= await ReadAsync(cancel);
        if (Claim?.MayRenew(_lease) == false)
        {
            _lease = null;
            return false;
        }
        if (_lease is null)
        {
            var metadata = new V1ObjectMeta { Name = nodeName, NamespaceProperty = Namespace };
            _lease = await _leases.CreateAsync(Renewed(new V1Lease { Metadata = metadata }), cancel);
        }
        else
            _lease = await _leases.UpdateAsync(Renewed(_lease), cancel);
        Claim?.NoteRenewal();
        return true;
    }

    /// <summary>The pods wait for the first read, so that one must work without a quorum, as their list does.</summary>
    private async Task<V1Lease?> ReadAsync(CancellationToken cancel)
    {
        if (Claim is null || _wasRead)
            return await _leases.FindAsync(Namespace, nodeName, cancel);
        var cached = await _leases.FindCachedAsync(Namespace, nodeName, cancel);
        _wasRead = true;
        return cached;
    }

    private V1Lease Renewed(V1Lease lease)
    {
        var owner = node() is { } registered
            ? new V1OwnerReference
            {
                ApiVersion = "v1",
                Kind = "Node",
                Name = registered.Metadata.Name,
                Uid = registered.Metadata.Uid,
            }
            : null;
        var annotations = lease.Metadata.Annotations;
        if (Claim is not null)
            annotations = new Dictionary<string, string>(annotations ?? new Dictionary<string, string>())
            {
                [NodeClaim.Annotation] = Claim.Signature,
            };
        return lease with
        {
            Metadata = lease.Metadata with
            {
                Annotations = annotations,
                OwnerReferences = owner is null ? lease.Metadata.OwnerReferences : [owner],
            },
            Spec = new V1LeaseSpec
            {
                HolderIdentity = nodeName,
                LeaseDurationSeconds = (int)duration.TotalSeconds,
                RenewTime = time.GetUtcNow().UtcDateTime,
            },
        };
    }
}
