using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Prerequisites;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Processes;

namespace Ballast.Drills.Targets;

/// <summary>The image of a drill's application, made of this machine's busybox so that nothing is pulled.</summary>
/// <param name="load">Makes an image of a busybox program, and loads it through CRI sockets: that is the kubelet's craft.</param>
public sealed class DrillImage(DrillImage.Loader load, ISteps steps)
{
    public const string Name = "localhost/ballast/drill:1";

    public delegate Task Loader(string file, string image, IReadOnlyList<string> sockets, CancellationToken cancel);

    /// <returns>Its name; null if none of the hosts runs containers.</returns>
    public async Task<string?> LoadAsync(IEnumerable<HostPaths> hosts, string flags, CancellationToken cancel)
    {
        if (hosts.Select(KubeletDaemon.CriSocket).OfType<string>().ToList() is not { Count: > 0 } sockets)
            return null;
        await new MachinePackages(steps.Warn).EnsureAsync(["busybox-static"], cancel);
        try
        {
            await load(InstalledPrograms.Find("busybox")!, Name, sockets, cancel);
            return Name;
        }
        catch (UsageException down)
        {
            throw new ClusterException($"a drill needs a healthy cluster, but its image could not be loaded: {down.Message}")
            {
                Hint = $"ballast status{flags}",
            };
        }
    }
}
