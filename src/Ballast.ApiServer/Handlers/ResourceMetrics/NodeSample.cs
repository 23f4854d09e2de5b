using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Flags;

namespace Ballast.ApiServer.Handlers.ResourceMetrics;

/// <summary>The counters of a node and its containers at one moment, from a kubelet's <c>/stats/summary</c>.</summary>
/// <param name="Node">The counters for the whole machine.</param>
/// <param name="Containers">By the <c>namespace/name</c> of their pod.</param>
internal sealed record NodeSample(Counters? Node, ILookup<string, Counters> Containers)
{
    /// <exception cref="JsonException">It is not a summary.</exception>
    public static NodeSample Parse(ReadOnlySpan<byte> json)
    {
        var summary = JsonCodec.Web.Deserialize<Summary>(json);
        var containers =
            from pod in summary?.Pods ?? []
            from container in pod?.Containers?.OfType<Counters>() ?? []
            select (Pod: $"{pod!.PodRef.Namespace}/{pod.PodRef.Name}", Counters: container);
        return new(summary?.Node, containers.ToLookup(c => c.Pod, c => c.Counters));
    }

    internal sealed record Summary(Counters? Node, Pod?[]? Pods);

    internal sealed record Pod(PodReference PodRef, Counters?[]? Containers);

    internal readonly record struct PodReference(string? Namespace, string? Name);
}

internal sealed record Counters(string? Name, DateTimeOffset StartTime, Counters.CpuTime? Cpu, Counters.MemoryUse? Memory)
{
    internal sealed record CpuTime(DateTimeOffset Time, ulong UsageCoreNanoSeconds);

    internal sealed record MemoryUse(ulong WorkingSetBytes);

    /// <summary>The usage since <paramref name="before"/>, or since the start if that was later. Null if it cannot be determined.</summary>
    public Usage? Since(Counters? before)
    {
        var from = before?.Cpu is { } earlier && earlier.Time >= StartTime ? earlier : new(StartTime, 0);
        if (Cpu is null || Memory is null || Cpu.Time <= from.Time || Cpu.UsageCoreNanoSeconds < from.UsageCoreNanoSeconds)
            return null;
        var window = Cpu.Time - from.Time;
        return new(
            Cpu.Time,
            window,
            (long)((Cpu.UsageCoreNanoSeconds - from.UsageCoreNanoSeconds) / window.TotalSeconds),
            Memory.WorkingSetBytes
        );
    }
}

/// <summary>Processor time per second over the window that ends at <paramref name="Time"/>, and the working set at its end.</summary>
internal sealed record Usage(DateTimeOffset Time, TimeSpan Window, long NanoCores, ulong Bytes)
{
    public JsonObject ToResourceList() => new() { ["cpu"] = NanoCores == 0 ? "0" : $"{NanoCores}n", ["memory"] = $"{Bytes / 1024}Ki" };

    /// <summary>The fields that the metrics of a node and of a pod share.</summary>
    public JsonObject ToDocument(string kind, JsonObject subject)
    {
        var metadata = new JsonObject { ["name"] = subject.Name, ["creationTimestamp"] = KubernetesTime.Format(Time) };
        if (subject.Namespace.Length > 0)
            metadata["namespace"] = subject.Namespace;
        if (subject.Labels is { } labels)
            metadata["labels"] = labels.DeepClone();
        return new()
        {
            ["kind"] = kind,
            ["apiVersion"] = MetricsApi.GroupVersion,
            ["metadata"] = metadata,
            ["timestamp"] = KubernetesTime.Format(Time),
            ["window"] = GoDuration.Format(TimeSpan.FromMilliseconds(Math.Ceiling(Window.TotalMilliseconds))),
        };
    }
}
