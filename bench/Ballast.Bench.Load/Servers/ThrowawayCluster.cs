using Ballast.Admin.Hosts;
using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Workloads;
using Ballast.ComponentBase.Processes;
using Ballast.Laboratory.Clusters;

namespace Ballast.Bench.Load.Servers;

/// <summary>A cluster of <c>up</c> in a folder of its own, made as a user does it. Disposing ends it.</summary>
/// <param name="program">The <c>ballast</c> program.</param>
internal sealed class ThrowawayCluster(string program) : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-bench-").FullName;
    private readonly string _name = $"bench-{Environment.ProcessId}";

    private ClusterDirectory Folder => new(_folder, _name);

    public string Kubeconfig => Folder.AdminKubeconfig(Folder.Load());

    public ApiTarget Target => ApiTarget.FromKubeconfig(Kubeconfig, null);

    public Host Host(string name) => Folder.HostOf(Folder.Load().Hosts.Single(h => h.Name == name));

    /// <returns>The path of a file that ends with the cluster.</returns>
    public string Write(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllText(path, text);
        return path;
    }

    public Task UpAsync(string[] flags, CancellationToken cancel) => RunAsync(["up", .. flags], cancel);

    public async ValueTask DisposeAsync()
    {
        if (Folder.Exists)
            await RunAsync(["down"], CancellationToken.None);
        Directory.Delete(_folder, recursive: true);
    }

    public async Task RunAsync(string[] arguments, CancellationToken cancel)
    {
        var command = new ProcessSpec(program, [.. arguments, "--name", _name, "--data-dir", _folder]) { Timeout = Timeout };
        if (await command.RunAsync(cancel) is { ExitCode: not 0 } failed)
            throw new WorkloadException($"ballast {arguments[0]} ended with {failed.ExitCode}: {failed.Error.Trim()}");
    }
}
