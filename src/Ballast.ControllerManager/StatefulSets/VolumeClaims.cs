using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.Client.Queues;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.ControllerManager.StatefulSets;

/// <summary>The volume claims of StatefulSets' pods.</summary>
internal sealed class VolumeClaims
{
    private readonly ControllerContext _context;
    private readonly ResourceClient<V1PersistentVolumeClaim> _client;
    private readonly Store<V1PersistentVolumeClaim> _claims;

    /// <param name="queue">Receives the set whose pod may have waited for a claim to be deleted.</param>
    public VolumeClaims(ControllerContext context, RateLimitingQueue<ObjectKey> queue)
    {
        _context = context;
        _client = context.Client.Resources<V1PersistentVolumeClaim>();
        var claims = context.Informers.For<V1PersistentVolumeClaim>();
        _claims = claims.Store;
        claims.AddHandler(deleted: claim =>
        {
            foreach (var owner in claim.Metadata.OwnerReferences ?? [])
            {
                var set = owner.Kind == "Pod" ? owner.Name[..Math.Max(0, owner.Name.LastIndexOf('-'))] : owner.Name;
                queue.Add(new(claim.Metadata.NamespaceProperty, set)); // harmless if no such set exists
            }
        });
    }

    /// <summary>False while a claim of a former pod of that name is still there and about to go.</summary>
    public bool AreFree(V1StatefulSet set, int ordinal) =>
        !Existing(set, ordinal).Any(claim => ClaimOwners.IsLeftOver(set, set.PodName(ordinal), claim));

    /// <summary>Creates what is missing.</summary>
    /// <exception cref="InvalidOperationException">One is being deleted.</exception>
    public async Task EnsureAsync(V1StatefulSet set, int ordinal, CancellationToken cancel)
    {
        foreach (var template in set.Spec.VolumeClaimTemplates ?? [])
        {
            var name = set.ClaimName(template, ordinal);
            if (_claims.Get(set.Metadata.NamespaceProperty, name) is not { } known)
                await CreateAsync(set, ordinal, template, cancel);
            else if (known.Metadata.DeletionTimestamp is not null)
                throw new InvalidOperationException($"pvc {name} is being deleted");
            else if (ClaimOwners.IsOverruled(set, set.PodName(ordinal), known))
                _context.Events.Event(
                    set,
                    EventType.Warning,
                    "ConflictingController",
                    $"PersistentVolumeClaim {name} has a conflicting OwnerReference that acts as a manging controller, "
                        + "the retention policy is ignored for this claim"
                ); // upstream's words, to the letter
        }
    }

    /// <summary>Gives the pod's claims the owners that the retention policy asks for.</summary>
    public async Task SetOwnersAsync(V1StatefulSet set, V1Pod pod, int ordinal, CancellationToken cancel)
    {
        foreach (var claim in Existing(set, ordinal))
        {
            if (ClaimOwners.Change(set, pod, claim) is { } owners)
                await _client.UpdateAsync(claim with { Metadata = claim.Metadata with { OwnerReferences = owners } }, cancel);
        }
    }

    private IEnumerable<V1PersistentVolumeClaim> Existing(V1StatefulSet set, int ordinal) =>
        (set.Spec.VolumeClaimTemplates ?? [])
            .Select(t => _claims.Get(set.Metadata.NamespaceProperty, set.ClaimName(t, ordinal)))
            .OfType<V1PersistentVolumeClaim>();

    private async Task CreateAsync(V1StatefulSet set, int ordinal, V1PersistentVolumeClaim template, CancellationToken cancel)
    {
        var name = set.ClaimName(template, ordinal);
        var pod = set.PodName(ordinal);
        var labels = new Dictionary<string, string>(template.Metadata.Labels ?? new Dictionary<string, string>());
        foreach (var (key, value) in set.Spec.Selector.MatchLabels ?? new Dictionary<string, string>())
            labels[key] = value;
        try
        {
            await _context.Creations.CreateAsync(set, $"claim/{name}", () => _client.CreateAsync(
                    new()
                    {
                        Metadata = new()
                        {
                            Name = name,
                            NamespaceProperty = set.Metadata.NamespaceProperty,
                            Labels = labels,
                            Annotations = template.Metadata.Annotations,
                            Finalizers = template.Metadata.Finalizers,
                            OwnerReferences = ClaimOwners.OfNew(set, template),
                        },
                        Spec = template.Spec,
                    },
                    cancel
                ));
            _context.Events.Event(
                set,
                EventType.Normal,
                "SuccessfulCreate",
                $"Create Claim {name} Pod {pod} in StatefulSet {set.Metadata.Name} success"
            );
        }
        catch (HttpOperationException e) when (e.IsAlreadyExists)
        {
            // The cache does not show it yet.
        }
        catch (Exception e) when (!cancel.IsCancellationRequested)
        {
            _context.Events.Event(
                set,
                EventType.Warning,
                "FailedCreate",
                $"Create Claim {name} for Pod {pod} in StatefulSet {set.Metadata.Name} failed error: {e.ApiMessage}"
            );
            throw new InvalidOperationException($"failed to create PVC {name}: {e.ApiMessage}", e);
        }
    }
}
