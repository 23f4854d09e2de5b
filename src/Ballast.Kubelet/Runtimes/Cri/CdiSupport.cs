namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>CRI does not tell whether a runtime has the Container Device Interface, and one without starts the container anyway.</summary>
internal static class CdiSupport
{
    /// <exception cref="RuntimeException">The container would not get its devices.</exception>
    public static async Task DemandAsync(CriConnection connection, string runtime, string version, CancellationToken cancel)
    {
        if (runtime != "containerd")
            return;
        var status = await connection.Runtime.StatusAsync(new() { Verbose = true }, cancellationToken: cancel).Answer(cancel);
        var settings = status.Info.GetValueOrDefault("config", "");
        if (settings.Contains("\"enableCDI\":false", StringComparison.Ordinal))
            throw new RuntimeException("the container has CDI devices, which need enable_cdi = true in containerd's configuration");
        if (version.StartsWith("1.", StringComparison.Ordinal) && !settings.Contains("\"enableCDI\":", StringComparison.Ordinal))
            throw new RuntimeException($"the container has CDI devices, which need containerd 1.7 or later, and this node has {version}");
    }
}
