using System.Globalization;
using k8s.Models;

namespace Ballast.Client.Nodes;

/// <summary>The traces of a kubelet that has found its Node held by another machine, as the kubelet of a cloned machine does.</summary>
public static class DuplicateKubelet
{
    /// <summary>On the Node: the address of that kubelet, and when it gave up.</summary>
    public const string Annotation = "ballast.dev/duplicate-kubelet";

    /// <summary>In its root folder, with a sentence. It starts no pod while this exists.</summary>
    public const string FileName = "clone";

    /// <summary>It tells the cluster once and then sends nothing more, so nobody can know when the machine is gone.</summary>
    private static readonly TimeSpan ShownFor = TimeSpan.FromHours(1);

    public static string ValueOf(string address, DateTimeOffset now) => $"{address} {now.UtcDateTime:O}";

    /// <summary>Its address; null if the Node has had none lately. The Node's own heartbeat is the clock.</summary>
    public static string? RecentOn(V1Node node)
    {
        if (node.GetAnnotation(Annotation)?.Split(' ') is not [var address, var text])
            return null;
        if (!DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var seen))
            return null;
        var heartbeat = node.Status?.Conditions?.FirstOrDefault(condition => condition.Type == "Ready")?.LastHeartbeatTime;
        return heartbeat > (seen + ShownFor).UtcDateTime ? null : address;
    }
}
