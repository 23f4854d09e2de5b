using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Nodes;

/// <param name="Folder">Where the container runtime looks for CNI configurations.</param>
/// <param name="StateFolder">A folder that a reboot empties.</param>
internal sealed record CniOptions(string Folder, string StateFolder);

/// <summary>The CNI configuration of a node whose runtime is not Ballast's: the reference plugins, with the node's pod ranges.</summary>
/// <remarks>
/// The runtime's folder gets only a link. After a reboot it leads nowhere, so the node has no network and starts no pod until the network
/// policies are in the kernel again.
/// </remarks>
internal sealed class CniFile
{
    private const string Name = BridgeNetwork.FileName;

    private readonly string _link;
    private readonly string _stateFolder;
    private readonly ClusterNodes _nodes;
    private readonly Func<bool> _rulesAreReady;
    private readonly SyncLoop _loop;

    public CniFile(CniOptions options, ClusterNodes nodes, Func<bool> rulesAreReady, ComponentContext context)
    {
        _link = Path.Combine(options.Folder, Name);
        _stateFolder = options.StateFolder;
        _nodes = nodes;
        _rulesAreReady = rulesAreReady;
        _loop = new("the CNI configuration", TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(30), context);
        nodes.OnChange(_loop.Request);
    }

    private string Target => Path.Combine(_stateFolder, Name);

    private int? Mtu => ClusterNodes.MtuOf(_nodes.Own) ?? ClusterNodes.AddressesOf(_nodes.Own).Min(own => (int?)NodeMtu.Detect(own));

    public Task RunAsync(CancellationToken cancel) => _loop.RunAsync((_, stop) => SyncAsync(stop), cancel);

    private async Task SyncAsync(CancellationToken cancel)
    {
        if (!_rulesAreReady())
            _loop.Request();
        else if (ClusterNodes.PodRangesOf(_nodes.Own).ToList() is [_, ..] ranges)
            await WriteAsync(
                new BridgeNetwork(BridgeNetwork.DefaultBridge, Path.Combine(_stateFolder, "addresses")) { Mtu = Mtu }.For(ranges),
                cancel
            );
    }

    private async Task WriteAsync(string wanted, CancellationToken cancel)
    {
        try
        {
            if (new FileInfo(_link).LinkTarget == Target && File.Exists(Target) && await File.ReadAllTextAsync(Target, cancel) == wanted)
                return;
            Directory.CreateDirectory(_stateFolder);
            Directory.CreateDirectory(Path.GetDirectoryName(_link)!);
            // Gone first, so that a crash in between is noticed above.
            File.Delete(_link);
            await File.WriteAllTextAsync(Target, wanted, cancel);
            // containerd reads its folder again after a rename in it, but not after a file is merely created.
            File.Delete(_link + ".new");
            File.CreateSymbolicLink(_link + ".new", Target);
            File.Move(_link + ".new", _link, overwrite: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new KernelException(failure.Message);
        }
    }
}
