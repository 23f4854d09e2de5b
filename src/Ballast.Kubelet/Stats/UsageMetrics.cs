using Ballast.Kubelet.Nodes;

namespace Ballast.Kubelet.Stats;

/// <summary>A summary in Prometheus' text format.</summary>
internal static class UsageMetrics
{
    /// <summary><c>/metrics/resource</c>.</summary>
    public static string Resource(Summary summary)
    {
        Series<NodeStats>[] node = [new("", summary.Node.Cpu.Time, summary.Node)];
        Series<PodStats>[] pods = [.. summary.Pods.Select(p => new Series<PodStats>(Labels(p), p.Cpu.Time, p))];
        var containers = Containers(summary, (p, c) => Labels(p, ("container", c.Name)));
        return Basics(containers)
            .Add("node_cpu_usage_seconds_total", "CPU time used by the node", node, n => n.Cpu.UsageCoreNanoSeconds / 1e9)
            .Add("node_memory_working_set_bytes", "Working set of the node", node, n => n.Memory.WorkingSetBytes)
            .Add("pod_cpu_usage_seconds_total", "CPU time used by the pod", pods, p => p.Cpu.UsageCoreNanoSeconds / 1e9)
            .Add("pod_memory_working_set_bytes", "Working set of the pod", pods, p => p.Memory.WorkingSetBytes)
            .Add("node_swap_usage_bytes", "Swap used by the node", node, n => n.Swap?.SwapUsageBytes)
            .Add("pod_swap_usage_bytes", "Swap used by the pod", pods, p => p.Swap?.SwapUsageBytes)
            .Add("container_swap_usage_bytes", "Swap used by the container", containers, c => c.Swap?.SwapUsageBytes)
            .Add("container_swap_limit_bytes", "Swap that it may use", containers, c => c.Swap?.SwapUsageBytes + c.Swap?.SwapAvailableBytes)
            .ToString();
    }

    /// <summary><c>/metrics/cadvisor</c>: those of cAdvisor's series that dashboards and alerts use.</summary>
    public static string Cadvisor(Summary summary)
    {
        Series<NodeStats>[] node = [new("", summary.Node.Cpu.Time, summary.Node)];
        var containers = Containers(summary, (p, c) => Labels(p, Identity(c)));
        Series<NetworkStats>[] links =
        [
            .. from pod in summary.Pods
            where pod.Network is not null
            select new Series<NetworkStats>(Labels(pod, ("interface", pod.Network!.Name)), pod.Cpu.Time, pod.Network),
        ];
        return Basics(containers)
            .Add("container_memory_usage_bytes", "Memory of the container, with its page cache", containers, c => c.Memory.UsageBytes)
            .Add("container_memory_rss", "Anonymous memory of the container in bytes", containers, c => c.Memory.RssBytes)
            .Add("container_last_seen", "When the container was last measured", containers, c => MetricsText.UnixSeconds(c.Cpu.Time))
            .Add("container_network_receive_bytes_total", "Bytes received by the pod", links, n => n.RxBytes)
            .Add("container_network_receive_errors_total", "Errors while receiving", links, n => n.RxErrors)
            .Add("container_network_transmit_bytes_total", "Bytes sent by the pod", links, n => n.TxBytes)
            .Add("container_network_transmit_errors_total", "Errors while sending", links, n => n.TxErrors)
            .AddCgroups(summary)
            .Add("machine_cpu_cores", "Logical processors of the machine", node, _ => Nodes.Machine.Cpus())
            .Add("machine_memory_bytes", "Memory of the machine", node, _ => Machine.TotalMemory)
            .ToString();
    }

    private static MetricsText Basics(Series<ContainerStats>[] containers) =>
        new MetricsText()
            .Add("container_cpu_usage_seconds_total", "CPU time used by the container", containers, c => c.Cpu.UsageCoreNanoSeconds / 1e9)
            .Add("container_memory_working_set_bytes", "Working set of the container", containers, c => c.Memory.WorkingSetBytes)
            .Add("container_start_time_seconds", "When the container started", containers, c => MetricsText.UnixSeconds(c.StartTime));

    private static MetricsText AddCgroups(this MetricsText text, Summary summary)
    {
        var all = (
            from pod in summary.Pods
            from container in pod.Containers
            where container.Cgroup is not null
            select (Pod: pod, Container: container, Counters: new CgroupCounters(container.Cgroup!))
        ).ToList();
        var groups = all.Select(c => new Series<CgroupCounters>(Labels(c.Pod, Identity(c.Container)), c.Container.Cpu.Time, c.Counters));
        Series<DiskCounters>[] disks =
        [
            .. from c in all
            from disk in c.Counters.Disks()
            select new Series<DiskCounters>(Labels(c.Pod, [("device", disk.Device), .. Identity(c.Container)]), c.Container.Cpu.Time, disk),
        ];
        Series<PacketCounters?>[] links =
        [
            .. from c in all.DistinctBy(c => c.Pod.PodRef)
            where c.Pod.Network is not null
            let link = c.Pod.Network!.Name
            select new Series<PacketCounters?>(Labels(c.Pod, ("interface", link)), c.Container.Cpu.Time, c.Counters.Packets(link)),
        ];
        return text.Add("container_cpu_cfs_periods_total", "Periods in which the CPU limit was enforced", groups, g => g.Periods)
            .Add("container_cpu_cfs_throttled_periods_total", "Periods in which it was reached", groups, g => g.ThrottledPeriods)
            .Add("container_memory_cache", "Page cache of the container in bytes", groups, g => g.CacheBytes)
            .Add("container_memory_swap", "Swap of the container in bytes", groups, g => g.SwapBytes)
            .Add("container_fs_reads_total", "Reads from the device", disks, d => d.Reads)
            .Add("container_fs_writes_total", "Writes to the device", disks, d => d.Writes)
            .Add("container_fs_reads_bytes_total", "Bytes read from the device", disks, d => d.ReadBytes)
            .Add("container_fs_writes_bytes_total", "Bytes written to the device", disks, d => d.WrittenBytes)
            .Add("container_network_receive_packets_total", "Packets received by the pod", links, n => n?.Received)
            .Add("container_network_receive_packets_dropped_total", "Packets dropped while receiving", links, n => n?.ReceiveDrops)
            .Add("container_network_transmit_packets_total", "Packets sent by the pod", links, n => n?.Sent)
            .Add("container_network_transmit_packets_dropped_total", "Packets dropped while sending", links, n => n?.SendDrops);
    }

    private static (string, string)[] Identity(ContainerStats c) => [("container", c.Name), ("image", c.Image), ("name", c.Id)];

    private static Series<ContainerStats>[] Containers(Summary summary, Func<PodStats, ContainerStats, string> labels) =>
        [.. summary.Pods.SelectMany(p => p.Containers, (p, c) => new Series<ContainerStats>(labels(p, c), c.Cpu.Time, c))];

    private static string Labels(PodStats pod, params (string Name, string Value)[] labels) =>
        MetricsText.Labels([.. labels, ("namespace", pod.PodRef.Namespace), ("pod", pod.PodRef.Name)]);
}
