using System.Globalization;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using k8s.Models;

namespace Ballast.Kubelet.Nodes;

/// <summary>Huge pages as resources: one for each size, such as <c>hugepages-2Mi</c>, counted in bytes.</summary>
internal static class HugePages
{
    private const string Prefix = "hugepages-";

    /// <summary>As upstream, read once: the Node's status and admission must agree.</summary>
    public static IReadOnlyDictionary<string, long> OfMachine => field ??= Read("/sys/kernel/mm/hugepages");

    public static bool IsResource(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>The bytes that the kernel has set aside, by resource.</summary>
    /// <param name="folder">Has a folder like <c>hugepages-2048kB</c> for each size.</param>
    public static Dictionary<string, long> Read(string folder) =>
        (
            from pool in Directory.Exists(folder) ? Directory.GetDirectories(folder, Prefix + "*kB") : []
            let size = 1024 * Number(Path.GetFileName(pool)[Prefix.Length..^2])
            select (Prefix + Quantity(size), size * Number(File.ReadAllText(Path.Combine(pool, "nr_hugepages"))))
        ).ToDictionary();

    public static ResourceQuantity Quantity(long bytes) => new(bytes, 0, ResourceQuantity.SuffixFormat.BinarySI);

    /// <summary>The resources of this kind that the pod asks for.</summary>
    public static IEnumerable<string> Of(V1Pod pod) =>
        pod
            .PermanentContainers.Select(c => c.Resources)
            .Append(pod.Spec.Resources)
            .SelectMany(r => r?.Limits?.Keys.Where(name => IsResource(name) && PodResources.Limit(r, name) is not null) ?? [])
            .Distinct();

    /// <summary>A resource's size of pages as cgroups spell it: <c>2MB</c>.</summary>
    public static string CgroupSize(string resource) => resource[Prefix.Length..].TrimEnd('i') + "B";

    /// <summary>The size of pages for an <c>emptyDir</c> with the medium <c>HugePages</c> or <c>HugePages-2Mi</c>, in bytes.</summary>
    /// <exception cref="RuntimeException">The pod's resources do not name exactly one.</exception>
    public static long PageSize(V1Pod pod, string medium) =>
        Of(pod).Where(name => medium == "HugePages" || name.Equals(medium, StringComparison.OrdinalIgnoreCase)).ToList() switch
        {
            [var only] => new ResourceQuantity(only[Prefix.Length..]).ToInt64(),
            [] => throw new RuntimeException(
                $"medium {medium}: hugePages storage requested, but there is no resource request for huge pages"
            ),
            _ => throw new RuntimeException($"medium: {medium} can't be used if container requests multiple huge page sizes"),
        };

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
