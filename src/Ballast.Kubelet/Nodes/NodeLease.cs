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
    private volatile TaskCompletionSource _hurried = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Raised after a renewal, with the timestamp from before it was sent.</summary>
    public event Action<long>? WasRenewed;

    /// <summary>Renews it now, unless that is under way.</summary>
    public void Hurry() => _hurried.TrySetResult();

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            var wait = duration * RenewFraction;
            try
            {
                var sent = time.GetTimestamp();
                await RenewAsync(cancel);
                WasRenewed?.Invoke(sent);
            }
            catch (HttpOperationException e) when (e.IsConflict || e.IsNotFound || e.IsAlreadyExists)
            {
                _lease = null; // Someone touched it: read it anew. Without its namespace it cannot be made yet.
                wait = RetryInterval;
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                logger.LogInformation("Failed to update lease, will retry {Lease}: {Error}", nodeName, e.ApiMessage);
                wait = RetryInterval;
            }
            _hurried = new(TaskCreationOptions.RunContinuationsAsynchronously);
            await await Task.WhenAny(Task.Delay(wait, time, cancel), _hurried.Task);
        }
    }

    private async Task RenewAsync(CancellationToken cancel)
    {
        _lease ??= await _leases.FindAsync(Namespace, nodeName, cancel);
        if (_lease is null)
            _lease = await _leases.CreateAsync(
                Renewed(
                    new V1Lease
                    {
                        Metadata = new V1ObjectMeta { Name = nodeName, NamespaceProperty = Namespace },
                    }
                ),
                cancel
            );
        else
            _lease = await _leases.UpdateAsync(Renewed(_lease), cancel);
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
        return lease with
        {
            Metadata = lease.Metadata with { OwnerReferences = owner is null ? lease.Metadata.OwnerReferences : [owner] },
            Spec = new V1LeaseSpec
            {
                HolderIdentity = nodeName,
                LeaseDurationSeconds = (int)duration.TotalSeconds,
                RenewTime = time.GetUtcNow().UtcDateTime,
            },
        };
    }
}
