using Ballast.Kubelet.Plugins;
using Ballast.Kubelet.Runtimes;
using Grpc.Core;
using Wire = global::Csi.V1;

namespace Ballast.Kubelet.Volumes.Csi;

/// <summary>A CSI driver's node plugin, with what it said when it registered.</summary>
internal sealed record CsiDriver(string Name, string Socket, Wire.NodeGetInfoResponse Info, IReadOnlyList<Wire.Capability> Capabilities)
    : IPlugin
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>How many volumes it can attach to this node, as it said last. 0 is no limit.</summary>
    public long MaxVolumes { get; set; } = Info.MaxVolumesPerNode;

    /// <exception cref="RuntimeException">The driver refused, or did not answer within two minutes.</exception>
    public Task<T> CallAsync<T>(Func<Wire.Node.NodeClient, CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancel) =>
        PluginConnection.CallAsync(Socket, Timeout, (channel, options) => call(new(channel), options), cancel);

    /// <summary>The code with which a driver has given a call up. Null if it may still be at work.</summary>
    public static StatusCode? FinalCodeOf(Exception failure) =>
        (failure.InnerException as RpcException)?.Status switch
        {
            { DebugException: not null } => null, // The connection broke, which this client may call Internal.
            { StatusCode: StatusCode.Aborted or StatusCode.Cancelled or StatusCode.DeadlineExceeded } => null,
            { StatusCode: StatusCode.ResourceExhausted or StatusCode.Unavailable } => null,
            var status => status?.StatusCode,
        };
}

/// <summary>The drivers whose node-driver-registrar has registered them.</summary>
internal sealed class CsiDrivers : IPluginHandler
{
    private readonly TaskCompletionSource _firstRegistered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public event Action? Changed;

    public Task FirstRegistered => _firstRegistered.Task;

    /// <summary>Null until the first scan has finished.</summary>
    public IReadOnlyList<CsiDriver>? All { get; private set; }

    public string Type => "CSIPlugin";

    public CsiDriver? Find(string name) => All?.FirstOrDefault(d => d.Name == name);

    public string? Validate(string name, IReadOnlyList<string> versions) =>
        versions.Any(v => v.TrimStart('v').Split('.')[0] == "1") ? null : "this kubelet supports only CSI 1.x plugins";

    public async Task<IPlugin> RegisterAsync(string name, string socket, IReadOnlyList<string> versions, CancellationToken cancel)
    {
        var capabilities = (await CallAsync((node, options) => node.NodeGetCapabilitiesAsync(new(), options))).Capabilities;
        var info = await CallAsync((node, options) => node.NodeGetInfoAsync(new(), options));
        return new CsiDriver(name, socket, info, [.. capabilities.Select(c => c.Rpc?.Type ?? default)]);

        Task<T> CallAsync<T>(Func<Wire.Node.NodeClient, CallOptions, AsyncUnaryCall<T>> call) =>
            PluginConnection.CallAsync(socket, PluginWatcher.Timeout, (channel, options) => call(new(channel), options), cancel);
    }

    public void Update(IReadOnlyList<IPlugin> plugins)
    {
        All = [.. plugins.Cast<CsiDriver>()];
        if (All.Count > 0)
            _firstRegistered.TrySetResult();
        Changed?.Invoke();
    }

    /// <summary>Does nothing if the driver is not on this node.</summary>
    /// <exception cref="RuntimeException">It refused, or did not answer.</exception>
    public async Task RefreshLimitAsync(string name, CancellationToken cancel)
    {
        if (Find(name) is not { } driver)
            return;
        driver.MaxVolumes = (await driver.CallAsync((node, options) => node.NodeGetInfoAsync(new(), options), cancel)).MaxVolumesPerNode;
        Changed?.Invoke();
    }
}
