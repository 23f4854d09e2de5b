using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.Servers;

/// <summary>Whose components are measured.</summary>
/// <param name="Ballast">The <c>ballast</c> program.</param>
/// <param name="Reference">Upstream's kube-apiserver, or a folder with all of its programs; null for ours.</param>
internal sealed record Programs(string Ballast, string? Reference = null)
{
    private static readonly string[] Components = ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy"];

    public bool IsFolder => Directory.Exists(Reference);

    public Programs Ours => new(Ballast);

    /// <summary>Upstream's program for a component; null where ours runs.</summary>
    public string? UpstreamOf(string component) =>
        IsFolder && Components.Contains(component) ? Path.GetFullPath(Path.Combine(Reference!, component))
        : component == "kube-apiserver" ? Reference
        : null;

    /// <exception cref="WorkloadException">A program is missing.</exception>
    public void Check()
    {
        // A bare name may be that of a program in PATH.
        if (Reference?.Contains('/', StringComparison.Ordinal) == true && !Path.Exists(Reference))
            throw new WorkloadException($"--reference: there is no {Reference}");
        if (Components.Select(UpstreamOf).FirstOrDefault(file => IsFolder && !File.Exists(file)) is { } missing)
            throw new WorkloadException($"there is no {missing}; the folder needs {string.Join(", ", Components)}");
    }
}
