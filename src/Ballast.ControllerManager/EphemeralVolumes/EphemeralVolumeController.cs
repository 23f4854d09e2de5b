using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Ownership;
using Ballast.ControllerManager.Pods;
using k8s.Autorest;
using k8s.Models;
using Prometheus;

namespace Ballast.ControllerManager.EphemeralVolumes;

/// <summary>Creates the PersistentVolumeClaims of pods' ephemeral volumes. They are deleted with their pod.</summary>
public sealed class EphemeralVolumeController : ObjectController<V1Pod>
{
    private static readonly Counter Attempts = Metrics.CreateCounter(
        "ephemeral_volume_controller_create_total",
        "Number of PersistentVolumeClaims creation requests"
    );
    private static readonly Counter Failures = Metrics.CreateCounter(
        "ephemeral_volume_controller_create_failures_total",
        "Number of PersistentVolumeClaims creation requests that failed"
    );

    private readonly ResourceClient<V1PersistentVolumeClaim> _claimClient;
    private readonly Store<V1PersistentVolumeClaim> _claims;

    public EphemeralVolumeController(ControllerContext context)
        : base(context, "ephemeral_volume", context.Options.ConcurrentEphemeralVolumeSyncs)
    {
        _claimClient = context.Client.Resources<V1PersistentVolumeClaim>();
        var claims = context.Informers.For<V1PersistentVolumeClaim>();
        _claims = claims.Store;
        claims.AddHandler(deleted: claim =>
        {
            if (Items.OwnerOf(claim) is { } pod)
                Queue.Add(ObjectKey.Of(pod)); // it still needs one
        });
    }

    private protected override bool Concerns(V1Pod? old, V1Pod now) => !now.IsTerminating && Missing(now).Any();

    private protected override async Task SyncAsync(V1Pod pod, CancellationToken cancel)
    {
        if (pod.IsTerminating)
            return;
        foreach (var volume in Missing(pod))
        {
            try
            {
                await EnsureAsync(pod, volume, cancel);
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                Context.Events.Event(pod, EventType.Warning, "FailedBinding", $"ephemeral volume {volume.Name}: {e.ApiMessage}");
                throw;
            }
        }
    }

    private IEnumerable<V1Volume> Missing(V1Pod pod) =>
        (pod.Spec.Volumes ?? []).Where(v => v.Ephemeral is not null && !(ClaimOf(pod, v)?.Metadata.IsControlledBy(pod) ?? false));

    private V1PersistentVolumeClaim? ClaimOf(V1Pod pod, V1Volume volume) =>
        _claims.Get(pod.Metadata.NamespaceProperty, pod.EphemeralClaimName(volume));

    /// <exception cref="InvalidOperationException">The name is taken by a claim that is not the pod's.</exception>
    private async Task EnsureAsync(V1Pod pod, V1Volume volume, CancellationToken cancel)
    {
        if (ClaimOf(pod, volume) is { } other)
            throw NotOf(pod, other);
        var name = pod.EphemeralClaimName(volume);
        var template = volume.Ephemeral.VolumeClaimTemplate;
        Attempts.Inc();
        try
        {
            await Context.Creations.CreateAsync(pod, name, () => _claimClient.CreateAsync(
                    new()
                    {
                        Metadata = new()
                        {
                            Name = name,
                            NamespaceProperty = pod.Metadata.NamespaceProperty,
                            Labels = template.Metadata?.Labels,
                            Annotations = template.Metadata?.Annotations,
                            OwnerReferences = [pod.NewControllerReference()],
                        },
                        Spec = template.Spec,
                    },
                    cancel
                ));
        }
        catch (HttpOperationException e) when (e.IsAlreadyExists)
        {
            var found = await _claimClient.FindAsync(pod.Metadata.NamespaceProperty, name, cancel);
            if (found?.Metadata.IsControlledBy(pod) == false)
                throw NotOf(pod, found); // else the cache is a moment behind
        }
        catch (HttpOperationException e) when (e.IsNamespaceTerminating)
        {
            // The pod goes too.
        }
        catch (Exception e) when (!cancel.IsCancellationRequested)
        {
            Failures.Inc();
            throw new InvalidOperationException($"create PVC {name}: {e.ApiMessage}", e);
        }
    }

    private static InvalidOperationException NotOf(V1Pod pod, V1PersistentVolumeClaim claim) =>
        new($"PVC {ObjectKey.Of(claim)} was not created for pod {ObjectKey.Of(pod)} (pod is not owner)");
}
