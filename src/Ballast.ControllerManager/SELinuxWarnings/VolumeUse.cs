using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.SELinuxWarnings;

/// <summary>How a pod has a volume labelled for SELinux. No I/O.</summary>
/// <param name="Policy">Its <c>seLinuxChangePolicy</c>; <c>Recursive</c> if there is no label to mount with.</param>
/// <param name="Label"><c>user:role:type:level</c> of the mount; empty if the volume is mounted without a label.</param>
internal sealed record VolumeUse(V1Pod Pod, string Policy, string Label)
{
    /// <param name="claim">The name of the claim through which it has the volume.</param>
    /// <param name="takesLabel">Whether the volume's driver can mount with a label.</param>
    /// <returns>One for each label that its containers ask for.</returns>
    public static IEnumerable<VolumeUse> Of(V1Pod pod, string claim, bool takesLabel)
    {
        var policy = pod.Spec.SecurityContext?.SeLinuxChangePolicy ?? "MountOption";
        var volumes = pod
            .Spec.Volumes.Where(v => (v.Ephemeral is null ? v.PersistentVolumeClaim?.ClaimName : pod.EphemeralClaimName(v)) == claim)
            .Select(v => v.Name)
            .ToHashSet();
        return pod
            .Spec.Containers.Concat(pod.Spec.InitContainers ?? [])
            .Where(c => c.VolumeMounts?.Any(m => volumes.Contains(m.Name)) == true)
            .Select(c => c.SecurityContext?.SeLinuxOptions ?? pod.Spec.SecurityContext?.SeLinuxOptions)
            .Select(o => takesLabel && policy == "MountOption" && o is not null ? $"{o.User}:{o.Role}:{o.Type}:{o.Level}" : "")
            .Select(label => label == ":::" ? "" : label)
            .Distinct()
            .Select(label => new VolumeUse(pod, label.Length == 0 ? "Recursive" : policy, label));
    }

    /// <summary>What keeps the two pods from running on one node.</summary>
    public IEnumerable<Conflict> ConflictsWith(VolumeUse other)
    {
        if (Policy != other.Policy)
            yield return new("SELinuxChangePolicy", Pod, Policy, other.Pod, other.Policy);
        if (Differ(Label, other.Label))
            yield return new("SELinuxLabel", Pod, Label, other.Pod, other.Label);
    }

    /// <summary>A part that is left out gets the node's default, which is not known here: it may be the same. A level is random.</summary>
    private static bool Differ(string left, string right) =>
        LevelOf(left) != LevelOf(right)
        || left.Split(':', 4).Zip(right.Split(':', 4)).Any(p => p.First.Length > 0 && p.Second.Length > 0 && p.First != p.Second);

    private static string LevelOf(string label) => label.Split(':', 4)[^1];
}

/// <summary>Two pods with the same volume that differ in a property.</summary>
internal sealed record Conflict(string Property, V1Pod Pod, string Value, V1Pod Other, string OtherValue)
{
    /// <summary>Gives away nothing about a pod in another namespace.</summary>
    public string Message =>
        $"{Property} \"{Value}\" conflicts with "
        + (
            Pod.Namespace() == Other.Namespace()
                ? $"pod {Other.Name()} that uses the same volume as this pod with {Property} \"{OtherValue}\""
                : $"another pod that uses the same volume as this pod with a different {Property}"
        )
        + ". If both pods land on the same node, only one of them may access the volume.";
}
