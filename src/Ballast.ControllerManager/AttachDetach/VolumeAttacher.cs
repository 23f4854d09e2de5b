using System.Collections.Concurrent;
using Ballast.Client;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.ControllerManager.AttachDetach;

/// <summary>
/// Creates VolumeAttachments. For a single-node volume they are serialized, and none is created while the previous one exists, even if the
/// cache does not show it yet. Thread-safe.
/// </summary>
internal sealed class VolumeAttacher(ResourceClient<V1VolumeAttachment> client)
{
    private readonly ConcurrentDictionary<string, string> _underWay = []; // the nodes that volumes are just being attached to
    private readonly ConcurrentDictionary<string, string> _last = []; // the name of each volume's last attachment

    /// <returns>False if another node has the volume, or is just getting it.</returns>
    public async Task<bool> TryAttachAsync(AttachableVolume volume, string node, CancellationToken cancel)
    {
        var name = volume.UniqueName;
        var attachment = volume.On(node);
        if (!volume.IsExclusive)
        {
            await CreateAsync(attachment, cancel);
            return true;
        }
        if (!_underWay.TryAdd(name, node))
            return false;
        try
        {
            if (
                _last.TryGetValue(name, out var last)
                && last != attachment.Metadata.Name
                && await client.FindAsync(null, last, cancel) is not null
            )
                return false;
            _last[name] = attachment.Metadata.Name; // first: the answer may be lost
            await CreateAsync(attachment, cancel);
            return true;
        }
        finally
        {
            _underWay.TryRemove(name, out _);
        }
    }

    /// <summary>The volume is gone.</summary>
    public void Forget(AttachableVolume volume) => _last.TryRemove(volume.UniqueName, out _);

    private async Task CreateAsync(V1VolumeAttachment attachment, CancellationToken cancel)
    {
        try
        {
            await client.CreateAsync(attachment, cancel);
        }
        catch (HttpOperationException e) when (e.IsAlreadyExists)
        {
            // The cache does not show it yet.
        }
    }
}
