using System.Globalization;
using System.Text;
using Ballast.Kubelet.Nodes;

namespace Ballast.Kubelet.Stats;

/// <summary>
/// A summary in Prometheus' text format. metrics-server needs a timestamp on each sample, which prometheus-net cannot write.
/// </summary>
internal sealed class UsageMetrics
{
    private readonly StringBuilder _text = new();

    private readonly record struct Series<T>(string Labels, DateTime Time, T Of);

    /// <summary><c>/metrics/resource</c>.</summary>
    public static string Resource(Summary summary)
    {
        Series<NodeStats>[] node = [new("", summary.Node.Cpu.Time, summary.Node)];
        Series<PodStats>[] pods = [.. summary.Pods.Select(p => new Series<PodStats>(Labels(p), p.Cpu.Time, p))];
        var containers = Containers(summary, (p, c) => Labels(p, ("container", c.Name)));
        return new UsageMetrics()
            .AddBasics(containers)
            .Add("node_cpu_usage_seconds_total", "CPU time used by the node", node, n => n.Cpu.UsageCoreNanoSeconds / 1e9)
            .Add("node_memory_working_set_bytes", "Working set of the node", node, n => n.Memory.WorkingSetBytes)
            .Add("pod_cpu_usage_seconds_total", "CPU time used by the pod", pods, p => p.Cpu.UsageCoreNanoSeconds / 1e9)
            .Add("pod_memory_working_set_bytes", "Working set of the pod", pods, p => p.Memory.WorkingSetBytes)
            ._text.ToString();
    }

    /// <summary><c>/metrics/cadvisor</c>: those of cAdvisor's series that CRI has figures for.</summary>
    public static string Cadvisor(Summary summary)
    {
        Series<NodeStats>[] node = [new("", summary.Node.Cpu.Time, summary.Node)];
        var containers = Containers(summary, (p, c) => Labels(p, ("container", c.Name), ("image", c.Image), ("name", c.Id)));
        Series<NetworkStats>[] links =
        [
            .. from pod in summary.Pods
            where pod.Network is not null
            select new Series<NetworkStats>(Labels(pod, ("interface", pod.Network!.Name)), pod.Cpu.Time, pod.Network),
        ];
        return new UsageMetrics()
            .AddBasics(containers)
            .Add("container_memory_usage_bytes", "Memory of the container, with its page cache", containers, c => c.Memory.UsageBytes)
            .Add("container_memory_rss", "Anonymous memory of the container in bytes", containers, c => c.Memory.RssBytes)
            .Add("container_last_seen", "When the container was last measured", containers, c => UnixSeconds(c.Cpu.Time))
            .Add("container_network_receive_bytes_total", "Bytes received by the pod", links, n => n.RxBytes)
            .Add("container_network_receive_errors_total", "Errors while receiving", links, n => n.RxErrors)
            .Add("container_network_transmit_bytes_total", "Bytes sent by the pod", links, n => n.TxBytes)
            .Add("container_network_transmit_errors_total", "Errors while sending", links, n => n.TxErrors)
            .Add("machine_cpu_cores", "Logical processors of the machine", node, _ => Environment.ProcessorCount)
            .Add("machine_memory_bytes", "Memory of the machine", node, _ => Machine.TotalMemory)
            ._text.ToString();
    }

    private UsageMetrics AddBasics(Series<ContainerStats>[] containers) =>
        Add("container_cpu_usage_seconds_total", "CPU time used by the container", containers, c => c.Cpu.UsageCoreNanoSeconds / 1e9)
            .Add("container_memory_working_set_bytes", "Working set of the container", containers, c => c.Memory.WorkingSetBytes)
            .Add("container_start_time_seconds", "When the container started", containers, c => UnixSeconds(c.StartTime));

    private UsageMetrics Add<T>(string name, string help, Series<T>[] series, Func<T, double> value)
    {
        var type = name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge";
        _text.Append(CultureInfo.InvariantCulture, $"# HELP {name} {help}\n# TYPE {name} {type}\n");
        foreach (var (labels, time, of) in series)
            _text.Append(CultureInfo.InvariantCulture, $"{name}{labels} {value(of)} {UnixSeconds(time) * 1000:0}\n");
        return this;
    }

    private static Series<ContainerStats>[] Containers(Summary summary, Func<PodStats, ContainerStats, string> labels) =>
        [.. summary.Pods.SelectMany(p => p.Containers, (p, c) => new Series<ContainerStats>(labels(p, c), c.Cpu.Time, c))];

    private static string Labels(PodStats pod, params (string Name, string Value)[] labels)
    {
        labels = [.. labels, ("namespace", pod.PodRef.Namespace), ("pod", pod.PodRef.Name)];
        return "{" + string.Join(',', labels.Select(l => $"{l.Name}=\"{Escape(l.Value)}\"")) + "}";
    }

    private static StringBuilder Escape(string value) =>
        new StringBuilder(value).Replace(@"\", @"\\").Replace("\"", "\\\"").Replace("\n", @"\n");

    private static double UnixSeconds(DateTime time) => (time - DateTime.UnixEpoch).TotalSeconds;
}
