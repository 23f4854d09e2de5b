using Ballast.Kubelet.Plugins;
using Ballast.Kubelet.Runtimes;
using Grpc.Core;
using Wire = global::DevicePlugins.V1beta1;

namespace Ballast.Kubelet.DevicePlugins;

/// <summary>The calls to one device plugin. Each throws a <see cref="RuntimeException"/> if it fails.</summary>
/// <param name="Name">That of its resource: <c>example.com/gpu</c>.</param>
internal sealed record DevicePlugin(string Name, string Socket) : IPlugin
{
    /// <summary>Upstream's, for <c>PreStartContainer</c>.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private Wire.DevicePluginOptions Options { get; init; } = new();

    public static async Task<DevicePlugin> ConnectAsync(string name, string socket, CancellationToken cancel) =>
        new(name, socket)
        {
            Options = await PluginConnection.CallAsync(
                socket,
                PluginWatcher.Timeout,
                (channel, options) => new Wire.DevicePlugin.DevicePluginClient(channel).GetDevicePluginOptionsAsync(new(), options),
                cancel
            ),
        };

    /// <summary>Gives each list of devices to <paramref name="listed"/>, until the plugin stops.</summary>
    /// <exception cref="RpcException">It has died.</exception>
    public async Task WatchAsync(Action<IReadOnlyList<Wire.Device>> listed, CancellationToken cancel)
    {
        using var connection = new PluginConnection(Socket);
        using var call = new Wire.DevicePlugin.DevicePluginClient(connection.Channel).ListAndWatch(new(), cancellationToken: cancel);
        while (await call.ResponseStream.MoveNext(cancel))
            listed([.. call.ResponseStream.Current.Devices.DistinctBy(device => device.Id)]);
    }

    /// <summary>The devices that go well together; none if the plugin does not care.</summary>
    public async Task<IReadOnlyList<string>> PreferAsync(List<string> available, List<string> taken, int count, CancellationToken cancel)
    {
        if (!Options.GetPreferredAllocationAvailable)
            return [];
        var wanted = new Wire.ContainerPreferredAllocationRequest
        {
            AvailableDeviceIds = { available, taken },
            MustIncludeDeviceIds = { taken },
            AllocationSize = count,
        };
        var answer = await CallAsync(
            (plugin, options) => plugin.GetPreferredAllocationAsync(new() { ContainerRequests = { wanted } }, options),
            cancel
        );
        return answer.ContainerResponses.FirstOrDefault()?.Ids ?? [];
    }

    public async Task<Wire.ContainerAllocateResponse> AllocateAsync(IEnumerable<string> ids, CancellationToken cancel)
    {
        var request = new Wire.AllocateRequest { ContainerRequests = { new Wire.DeviceIds { Ids = { ids } } } };
        var answer = await CallAsync((plugin, options) => plugin.AllocateAsync(request, options), cancel);
        return answer.ContainerResponses.FirstOrDefault()
            ?? throw new RuntimeException($"the device plugin of {Name} gave an empty answer to Allocate");
    }

    public Task PreStartAsync(IEnumerable<string> ids, CancellationToken cancel) =>
        Options.PreStartRequired
            ? CallAsync((plugin, options) => plugin.PreStartContainerAsync(new() { Ids = { ids } }, options), cancel)
            : Task.CompletedTask;

    private Task<T> CallAsync<T>(
        Func<Wire.DevicePlugin.DevicePluginClient, CallOptions, AsyncUnaryCall<T>> call,
        CancellationToken cancel
    ) => PluginConnection.CallAsync(Socket, Timeout, (channel, options) => call(new(channel), options), cancel);
}
