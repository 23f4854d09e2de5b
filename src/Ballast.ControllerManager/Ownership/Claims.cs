using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.ControllerManager.Ownership;

/// <summary>
/// Keeps a controller's dependents in line with its selector: adopts matching orphans, releases dependents that no longer match.
/// </summary>
/// <param name="dependents">The dependents' verbs.</param>
/// <param name="freshOwner">
/// Reads the owner again, before the first adoption: one that is being deleted, or has been replaced, must not adopt.
/// </param>
/// <param name="finalizer">
/// The finalizer added to adopted dependents, so that they are not removed before their owner has processed them.
/// </param>
public sealed class Claims<T>(
    ResourceClient<T> dependents,
    Func<CancellationToken, Task<IKubernetesObject<V1ObjectMeta>?>> freshOwner,
    string? finalizer = null
)
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private bool _isOwnerConfirmed;

    /// <returns>Those of <paramref name="candidates"/> that are the owner's, after adoptions and releases.</returns>
    public async Task<List<T>> ClaimAsync(
        IKubernetesObject<V1ObjectMeta> owner,
        LabelSelector selector,
        IEnumerable<T> candidates,
        CancellationToken cancel
    )
    {
        var claimed = new List<T>();
        foreach (var candidate in candidates)
        {
            var matches = selector.Matches(candidate.Metadata.Labels);
            var controller = candidate.Metadata.ControllerReference;
            if (controller is not null)
            {
                if (controller.Uid != owner.Metadata.Uid)
                    continue;
                if (matches)
                    claimed.Add(candidate);
                else if (owner.Metadata.DeletionTimestamp is null)
                    await ReleaseAsync(owner, candidate, cancel);
            }
            else if (
                matches
                && owner.Metadata.DeletionTimestamp is null
                && candidate.Metadata.DeletionTimestamp is null
                && await AdoptAsync(owner, candidate, cancel) is { } adopted
            )
            {
                claimed.Add(adopted);
            }
        }
        return claimed;
    }

    private async Task<T?> AdoptAsync(IKubernetesObject<V1ObjectMeta> owner, T candidate, CancellationToken cancel)
    {
        _isOwnerConfirmed =
            _isOwnerConfirmed || (await freshOwner(cancel) is { Metadata.DeletionTimestamp: null } fresh && fresh.Uid() == owner.Uid());
        // The sync must end here: it would replace the orphans that it may not adopt.
        if (!_isOwnerConfirmed)
            throw new InvalidOperationException($"{owner.Kind} {ObjectKey.Of(owner)} has just been deleted");
        V1OwnerReference[] owners = [.. candidate.Metadata.OwnerReferences ?? [], owner.NewControllerReference()];
        return await SetOwnersAsync(candidate, owners, cancel, finalizer);
    }

    private Task<T?> ReleaseAsync(IKubernetesObject<V1ObjectMeta> owner, T candidate, CancellationToken cancel) =>
        SetOwnersAsync(candidate, [.. (candidate.Metadata.OwnerReferences ?? []).Where(o => o.Uid != owner.Metadata.Uid)], cancel);

    /// <summary>Null if the object is gone or has been replaced; then there is nothing to claim.</summary>
    private async Task<T?> SetOwnersAsync(T candidate, V1OwnerReference[] owners, CancellationToken cancel, string? finalizer = null)
    {
        var metadata = candidate.Metadata;
        var finalizers = finalizer is null ? metadata.Finalizers : [.. (metadata.Finalizers ?? []).Union([finalizer])];
        try
        {
            // The resourceVersion makes the whole lists safe to write: they are those that were read.
            var patch = new V1ObjectMeta
            {
                Uid = metadata.Uid,
                ResourceVersion = metadata.ResourceVersion,
                OwnerReferences = owners,
                Finalizers = finalizers,
            };
            return await dependents.MergePatchAsync(metadata.NamespaceProperty, metadata.Name, patch.AsPatch(), cancel);
        }
        catch (HttpOperationException e) when (e.IsNotFound || e.IsInvalid)
        {
            return null;
        }
    }
}
