using Ballast.Scheduler.Plugins.Volumes;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.VolumeBinding;

/// <summary>
/// Volumes that would do for a claim. There can be thousands, each a disk in another host: for a node only its own are looked at.
/// </summary>
internal sealed class CandidateVolumes
{
    private readonly Dictionary<string, List<(int Rank, V1PersistentVolume Volume)>> _inHosts = [];
    private readonly List<(int Rank, V1PersistentVolume Volume)> _others = [];

    /// <param name="volumes">The best first.</param>
    public CandidateVolumes(IEnumerable<V1PersistentVolume> volumes)
    {
        foreach (var (rank, volume) in volumes.Index())
        {
            if (volume.OnlyHost is not { } host)
                _others.Add((rank, volume));
            else if (_inHosts.TryGetValue(host, out var its))
                its.Add((rank, volume));
            else
                _inHosts[host] = [(rank, volume)];
        }
    }

    /// <summary>The best that a node with these labels can use and that is not taken; null if there is none.</summary>
    public V1PersistentVolume? BestOn(IDictionary<string, string> labels, NodeVolumes taken)
    {
        var best = (Rank: int.MaxValue, Volume: (V1PersistentVolume?)null);
        if (labels.TryGetValue(StorageExtensions.Hostname, out var host) && _inHosts.TryGetValue(host, out var own))
            best = First(own, best);
        return First(_others, best).Volume;

        (int Rank, V1PersistentVolume? Volume) First(
            List<(int Rank, V1PersistentVolume Volume)> ranked,
            (int Rank, V1PersistentVolume? Volume) before
        )
        {
            foreach (var candidate in ranked)
            {
                if (candidate.Rank > before.Rank)
                    break;
                if (candidate.Volume.IsReachableFrom(labels) && !taken.Has(candidate.Volume))
                    return candidate;
            }
            return before;
        }
    }
}
