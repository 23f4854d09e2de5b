using System.Globalization;

namespace Ballast.Kubelet.CpuManager;

/// <summary>The kernel's lists of CPUs: <c>0-1,4</c>.</summary>
internal static class CpuSet
{
    /// <exception cref="FormatException">It is something else.</exception>
    public static int[] Parse(string list) =>
        list.Trim() is { Length: > 0 } text ? [.. text.Split(',').SelectMany(Range).Distinct().Order()] : [];

    public static string Format(IEnumerable<int> cpus) =>
        string.Join(
            ',',
            cpus.Order()
                .Select((cpu, index) => (Cpu: cpu, Run: cpu - index))
                .GroupBy(c => c.Run, c => c.Cpu)
                .Select(run => run.Count() == 1 ? $"{run.First()}" : $"{run.First()}-{run.Last()}")
        );

    private static IEnumerable<int> Range(string range) =>
        range.Split('-', 2) is var ends
        && ushort.TryParse(ends[0], CultureInfo.InvariantCulture, out var first)
        && ushort.TryParse(ends[^1], CultureInfo.InvariantCulture, out var last)
        && first <= last
            ? Enumerable.Range(first, last - first + 1)
            : throw new FormatException($"\"{range}\" is not a core, or a range of cores like 0-1");
}
