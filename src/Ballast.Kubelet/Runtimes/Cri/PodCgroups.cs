using System.Collections.Concurrent;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.CpuManager;
using Ballast.Kubelet.Nodes;
using Ballast.Kubelet.Pods;
using k8s.Models;
using Prometheus;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>The cgroups of a node's pods: each is below <c>kubepods</c>, with those of its QoS class. Safe for concurrent use.</summary>
/// <param name="root"><c>--cgroup-root</c>.</param>
/// <param name="allPods">What all pods may use together; null to set no limits above those of containers.</param>
internal sealed class PodCgroups(Cgroup root, CgroupLimits? allPods = null)
{
    private static readonly string[] Classes = ["Guaranteed", "Burstable", "BestEffort"];

    private readonly ConcurrentDictionary<string, long> _burstable = new(); // CPU requests by pod.

    /// <summary>Set once the runtime has said which it uses, before any pod runs.</summary>
    public ICgroupDriver Driver { get; set; } = new CgroupfsDriver();

    /// <summary>How many processes and threads each pod may have; null for any number.</summary>
    public int? PodPids { get; init; }

    /// <summary>False if CPU limits are not enforced.</summary>
    public bool CpuQuota { get; init; } = true;

    /// <summary>Containers may get CPUs for themselves. Their pods then have no CPU limit either.</summary>
    public bool HasStaticCpus { get; init; }

    public Cgroup All => Driver.Child(root, "kubepods");

    public static PodCgroups For(KubeletOptions options) =>
        new(new(options.CgroupRoot), new NodeResources(options).AllPods)
        {
            CpuQuota = options.Containers.CpuQuota,
            HasStaticCpus = options.Containers.StaticCpus is not null,
            PodPids = options.Resources.PodPidsLimit,
        };

    public Cgroup Of(V1Pod pod) => Driver.Child(OfClass(QualityOfService.ClassOf(pod)), "pod" + pod.Metadata.Uid);

    public Cgroup Of(V1Pod pod, string containerId) => Driver.Container(Of(pod), containerId);

    /// <summary>Creates or updates the pod's cgroup and its parents.</summary>
    /// <exception cref="RuntimeException">The kernel refuses.</exception>
    public void Limit(V1Pod pod, CgroupLimits limits)
    {
        if (allPods is null)
            return;
        using var timer = CriMetrics.Cgroups.WithLabels(Directory.Exists(Of(pod).FolderOf("cpu")) ? "update" : "create").NewTimer();
        if (QualityOfService.ClassOf(pod) == "Burstable")
            _burstable[pod.Metadata.Uid] = limits.CpuRequest;
        try
        {
            Driver.Limit(All, allPods);
            WeighClasses();
            var hasOwnCpus = HasStaticCpus && pod.PermanentContainers.Any(c => StaticCpuPolicy.CountFor(pod, c) > 0);
            Driver.Limit(Of(pod), limits with { Pids = PodPids, CpuLimit = CpuQuota && !hasOwnCpus ? limits.CpuLimit : null });
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new RuntimeException($"cannot set the limits of the pod's cgroup: {e.Message}", e);
        }
    }

    /// <summary>Removes a pod's cgroup once its containers are gone.</summary>
    public void Remove(string podUid)
    {
        using var timer = CriMetrics.Cgroups.WithLabels("destroy").NewTimer();
        foreach (var quality in Classes)
            Driver.Remove(Driver.Child(OfClass(quality), "pod" + podUid));
        if (_burstable.TryRemove(podUid, out _))
            WeighClasses();
    }

    /// <summary>A class gets as much of a busy CPU as its pods have requested.</summary>
    private void WeighClasses()
    {
        Driver.Limit(OfClass("BestEffort"), new(CpuRequest: 0));
        Driver.Limit(OfClass("Burstable"), new(_burstable.Values.Sum()));
    }

    private Cgroup OfClass(string quality) => quality == "Guaranteed" ? All : Driver.Child(All, quality.ToLowerInvariant());
}
