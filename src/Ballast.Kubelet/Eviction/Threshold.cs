using System.Globalization;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Nodes;
using Ballast.Kubelet.Pods;
using k8s.Models;

namespace Ballast.Kubelet.Eviction;

/// <summary>How much of something must stay free: an amount, or a part of the capacity.</summary>
internal sealed record Threshold(string Signal, long Amount = 0, double Percent = 0)
{
    public const string Memory = "memory.available";
    public const string NodeFs = "nodefs.available";
    public const string NodeInodes = "nodefs.inodesFree";
    public const string ImageFs = "imagefs.available";
    public const string ImageInodes = "imagefs.inodesFree";
    public const string Pids = "pid.available";

    private static readonly string[] Signals = [Memory, NodeFs, NodeInodes, ImageFs, ImageInodes, Pids];

    public static IReadOnlyList<Threshold> Defaults { get; } =
    [
        new(Memory, 100 << 20),
        new(NodeFs, Percent: 10),
        new(NodeInodes, Percent: 5),
        new(ImageFs, Percent: 15),
        new(ImageInodes, Percent: 5),
    ];

    /// <summary>How long a soft threshold must be crossed before pods are evicted; null for a hard one.</summary>
    public TimeSpan? GracePeriod { get; init; }

    public string Condition =>
        Signal switch
        {
            Memory => NodeState.MemoryPressure,
            Pids => NodeState.PidPressure,
            _ => NodeState.DiskPressure,
        };

    public string Resource =>
        Signal switch
        {
            Memory => PodResources.Memory,
            NodeFs or ImageFs => PodResources.Storage,
            Pids => "pids",
            _ => "inodes",
        };

    /// <summary>As a KubeletConfiguration has it: <c>100Mi</c>, <c>10%</c>.</summary>
    public string Value =>
        Amount > 0
            ? new ResourceQuantity(Amount, 0, ResourceQuantity.SuffixFormat.BinarySI).ToString()
            : FormattableString.Invariant($"{Percent}%");

    public long Of(long capacity) => Amount + (long)(capacity * Percent / 100);

    /// <param name="text"><c>memory.available&lt;100Mi</c>.</param>
    /// <exception cref="FormatException">It is something else.</exception>
    public static Threshold Parse(string text)
    {
        if (text.Split('<') is not [var signal, var value] || !Signals.Contains(signal))
            throw new FormatException($"\"{text}\" is not SIGNAL<AMOUNT; the signals are {string.Join(", ", Signals)}");
        if (!value.EndsWith('%'))
            return new(signal, ResourceFlags.Amount(signal, value));
        // As upstream, 100% switches it off.
        return double.TryParse(value[..^1], CultureInfo.InvariantCulture, out var percent) && percent is >= 0 and <= 100
            ? new(signal, Percent: percent % 100)
            : throw new FormatException($"\"{value}\" is not a percentage from 0% to 100%");
    }
}
