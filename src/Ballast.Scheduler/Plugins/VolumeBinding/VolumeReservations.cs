using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.Client.Volumes;
using Ballast.ComponentBase.Waiting;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins.Volumes;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.VolumeBinding;

/// <summary>
/// Reserves the volumes chosen for pods, writes the reservations, and waits until each claim has its volume. Thread-safe.
/// </summary>
/// <param name="client">For the writes.</param>
/// <param name="informers">Informers that have not been started.</param>
/// <param name="timeout">How long a pod waits for its volumes before it looks for a node again.</param>
internal sealed class VolumeReservations(ApiClient client, SharedInformerFactory informers, TimeSpan timeout, TimeProvider time)
{
    private static readonly TimeSpan FirstLook = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private readonly ResourceClient<V1PersistentVolume> _volumeClient = client.Resources<V1PersistentVolume>();
    private readonly ResourceClient<V1PersistentVolumeClaim> _claimClient = client.Resources<V1PersistentVolumeClaim>();
    private readonly Store<V1Pod> _pods = informers.For<V1Pod>().Store;
    private readonly Store<V1Node> _nodes = informers.For<V1Node>().Store;

    public AssumedObjects<V1PersistentVolume> Volumes { get; } = new(informers.For<V1PersistentVolume>());

    public AssumedObjects<V1PersistentVolumeClaim> Claims { get; } = new(informers.For<V1PersistentVolumeClaim>());

    /// <summary>From now on nobody else gets these volumes.</summary>
    public HeldVolumes Hold(NodeVolumes wanted, string node)
    {
        var existing = wanted.Existing.Select(e => (Before: e.Volume, After: e.Volume.ReservedFor(e.Claim), e.Claim)).ToList();
        var made = wanted.New.Select(c => (Before: c, After: c.WithSelectedNode(node))).ToList();
        // Objects already in the desired state need no write.
        var held = new HeldVolumes(
            new([.. existing.Select(e => (e.After, e.Claim))], [.. made.Select(m => m.After)]),
            [.. existing.Where(e => !ReferenceEquals(e.Before, e.After)).Select(e => e.After)],
            [.. made.Where(m => !ReferenceEquals(m.Before, m.After)).Select(m => m.After)]
        );
        foreach (var volume in held.VolumesToWrite)
            Volumes.Assume(volume);
        foreach (var claim in held.ClaimsToWrite)
            Claims.Assume(claim);
        return held;
    }

    /// <summary>Releases unwritten reservations. Written ones stay for the pod's next attempt.</summary>
    public void Release(HeldVolumes held)
    {
        foreach (var volume in held.VolumesToWrite)
            Volumes.Forget(volume);
        foreach (var claim in held.ClaimsToWrite)
            Claims.Forget(claim);
    }

    /// <exception cref="PluginException">The volumes turned out to be unavailable on that node.</exception>
    public async Task BindAsync(HeldVolumes held, PodInfo pod, string node, CancellationToken cancel)
    {
        // The volume first: once it names the claim, no other can have it.
        foreach (var volume in held.VolumesToWrite)
            Volumes.Assume(await _volumeClient.UpdateAsync(volume, cancel));
        foreach (var claim in held.ClaimsToWrite)
            Claims.Assume(await _claimClient.UpdateAsync(claim, cancel));

        var started = time.GetTimestamp();
        for (var wait = FirstLook; !IsComplete(held.All, pod, node); wait = new Backoff(FirstLook, LookEvery).Next(wait))
        {
            if (time.GetElapsedTime(started) >= timeout)
                throw new PluginException("binding volumes: context deadline exceeded");
            await Task.Delay(wait, time, cancel);
        }
    }

    /// <summary>Whether every claim has its volume. Throws if that can no longer happen.</summary>
    private bool IsComplete(NodeVolumes held, PodInfo pod, string nodeName)
    {
        if (_pods.Get(pod.Key)?.Metadata.Uid != pod.Uid)
            throw Failed($"pod does not exist any more: pod \"{pod.Key.Name}\" not found");
        var node = _nodes.Get("", nodeName) ?? throw Failed($"failed to get node \"{nodeName}\": node \"{nodeName}\" not found");
        var complete = true;
        foreach (var (chosen, wanted) in held.Existing)
        {
            var volume = Volumes.Get(ObjectKey.Of(chosen))
                ?? throw Failed($"failed to check binding: could not find v1.PersistentVolume \"{chosen.Metadata.Name}\"");
            RequireReachable(volume, node);
            if (string.IsNullOrEmpty(volume.Spec.ClaimRef?.Uid))
                throw Failed($"ClaimRef got reset for pv \"{volume.Metadata.Name}\"");
            complete &= Existing(wanted).IsBound;
        }
        foreach (var wanted in held.New)
        {
            var claim = Existing(wanted);
            // The provisioner removes the selected node from the claim if it cannot provision there.
            if (claim.SelectedNode != nodeName)
                throw Failed($"provisioning failed for PVC \"{claim.Metadata.Name}\"");
            if (!string.IsNullOrEmpty(claim.Spec.VolumeName))
            {
                if (Volumes.Get(new("", claim.Spec.VolumeName)) is { } volume)
                    RequireReachable(volume, node);
                else
                    complete = false;
            }
            complete &= claim.IsBound;
        }
        return complete;
    }

    private V1PersistentVolumeClaim Existing(V1PersistentVolumeClaim claim) =>
        Claims.Get(ObjectKey.Of(claim))
        ?? throw Failed($"failed to check binding: could not find v1.PersistentVolumeClaim \"{ObjectKey.Of(claim)}\"");

    private static void RequireReachable(V1PersistentVolume volume, V1Node node)
    {
        if (!volume.IsReachableFrom(node.Metadata.Labels ?? new Dictionary<string, string>()))
            throw Failed(
                $"pv \"{volume.Metadata.Name}\" node affinity doesn't match node \"{node.Metadata.Name}\": no matching NodeSelectorTerms"
            );
    }

    private static PluginException Failed(string why) => new($"binding volumes: {why}");
}
