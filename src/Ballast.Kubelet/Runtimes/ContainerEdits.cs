namespace Ballast.Kubelet.Runtimes;

/// <summary>What the node adds to a container's spec, so that it has what was allocated to it.</summary>
internal sealed record ContainerEdits
{
    public static ContainerEdits None { get; } = new();

    /// <summary>The container's own variables override these.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Environment { get; init; } = [];

    public IReadOnlyList<VolumeMount> Mounts { get; init; } = [];

    public IReadOnlyList<KeyValuePair<string, string>> Annotations { get; init; } = [];

    /// <summary>The CPUs that it may run on, as the kernel lists them; empty for all.</summary>
    public string Cpus { get; init; } = "";

    /// <summary>Names of the Container Device Interface, which the runtime looks up: <c>example.com/gpu=0</c>.</summary>
    public IReadOnlyList<string> CdiDevices { get; init; } = [];
}
