using System.Globalization;
using Ballast.ControllerManager.ControllerRevisions;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.StatefulSets;

/// <summary>The identity of a StatefulSet's pods: <c>NAME-ORDINAL</c>, with a host name and volume claims that outlive the pod.</summary>
internal static class Identity
{
    private const string PodNameLabel = "statefulset.kubernetes.io/pod-name";
    private const string PodIndexLabel = "apps.kubernetes.io/pod-index";

    extension(V1StatefulSet set)
    {
        public int Size => set.Spec.Replicas ?? 1;

        public int FirstOrdinal => set.Spec.Ordinals?.Start ?? 0;

        /// <summary>The first ordinal beyond the desired range.</summary>
        public long EndOrdinal => Math.Min((long)set.FirstOrdinal + set.Size, int.MaxValue);

        public bool Wants(int ordinal) => ordinal >= set.FirstOrdinal && ordinal < set.EndOrdinal;

        /// <summary>The pod's ordinal; null if its name does not belong to this set.</summary>
        public int? OrdinalOf(V1Pod pod)
        {
            var name = pod.Metadata.Name;
            var prefix = set.Metadata.Name + "-";
            return
                name.StartsWith(prefix, StringComparison.Ordinal)
                && int.TryParse(name.AsSpan(prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal)
                && name == set.PodName(ordinal)
                ? ordinal
                : null;
        }

        public string PodName(int ordinal) => string.Create(CultureInfo.InvariantCulture, $"{set.Metadata.Name}-{ordinal}");

        public string ClaimName(V1PersistentVolumeClaim template, int ordinal) => $"{template.Metadata.Name}-{set.PodName(ordinal)}";

        /// <summary>The labels that a pod's name gives it.</summary>
        public Dictionary<string, string> IdentityLabels(int ordinal) =>
            new() { [PodNameLabel] = set.PodName(ordinal), [PodIndexLabel] = ordinal.ToString(CultureInfo.InvariantCulture) };

        public V1Pod NewPod(int ordinal, V1PodTemplateSpec template, string revision)
        {
            var pod = PodFactory.FromTemplate(template, set);
            var labels = new Dictionary<string, string>(pod.Metadata.Labels ?? new Dictionary<string, string>())
            {
                [RevisionData.HashLabel] = revision,
            };
            foreach (var (key, value) in set.IdentityLabels(ordinal))
                labels[key] = value;
            var claimed = (set.Spec.VolumeClaimTemplates ?? [])
                .Select(claim => new V1Volume
                {
                    Name = claim.Metadata.Name,
                    PersistentVolumeClaim = new() { ClaimName = set.ClaimName(claim, ordinal) },
                })
                .ToList();
            var names = claimed.Select(c => c.Name).ToHashSet();
            return pod with
            {
                Metadata = pod.Metadata with { Name = set.PodName(ordinal), Labels = labels },
                Spec = template.Spec with
                {
                    Hostname = set.PodName(ordinal),
                    Subdomain = set.Spec.ServiceName,
                    Volumes = [.. claimed, .. (template.Spec.Volumes ?? []).Where(v => !names.Contains(v.Name))],
                },
            };
        }
    }

    extension(V1Pod pod)
    {
        /// <summary>The name of the ControllerRevision it was made from.</summary>
        public string? Revision => RevisionData.HashOf(pod);

        public bool HasIdentityLabel =>
            pod.Metadata.Labels is { } labels && labels.TryGetValue(PodNameLabel, out var name) && name == pod.Metadata.Name;
    }
}
