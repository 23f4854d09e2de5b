using System.Collections.Concurrent;
using Ballast.Kubelet.Runtimes;
using Grpc.Core;
using Wire = global::Csi.V1;

namespace Ballast.Kubelet.Volumes.Csi;

/// <summary>A CSI driver's node plugin, with what it said when it registered.</summary>
internal sealed record CsiDriver(string Name, string Socket, Wire.NodeGetInfoResponse Info, IReadOnlyList<Wire.Capability> Capabilities)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>Makes one call on a new connection, because drivers restart and calls are rare.</summary>
    /// <exception cref="RuntimeException">The driver refused, or did not answer within two minutes.</exception>
    public async Task CallAsync(Func<Wire.Node.NodeClient, CallOptions, AsyncUnaryCall<Wire.Nothing>> call, CancellationToken cancel)
    {
        using var connection = new PluginConnection(Socket);
        try
        {
            await call(new(connection.Channel), new(deadline: DateTime.UtcNow + Timeout, cancellationToken: cancel));
        }
        catch (RpcException e)
        {
            cancel.ThrowIfCancellationRequested();
            throw new RuntimeException($"rpc error: code = {e.StatusCode} desc = {e.Status.Detail}", e);
        }
    }
}

/// <summary>The drivers whose node-driver-registrar has a socket in <c>ROOT/plugins_registry</c>.</summary>
internal sealed class CsiDrivers(string root, HostPaths paths, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan ScanInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<Registrar, (CsiDriver? Driver, long Asked)> _known = new();

    /// <summary>A registrar that restarts creates its socket again, and must be asked again.</summary>
    private readonly record struct Registrar(string Socket, DateTime Created);

    public event Action? Changed;

    /// <summary>Null until the first scan has finished.</summary>
    public IReadOnlyList<CsiDriver>? All { get; private set; }

    public CsiDriver? Find(string name) => All?.FirstOrDefault(d => d.Name == name);

    public async Task RunAsync(CancellationToken cancel)
    {
        // Drivers mount these as hostPath volumes of type Directory.
        Directory.CreateDirectory(Path.Combine(root, "plugins"));
        var folder = Directory.CreateDirectory(Path.Combine(root, "plugins_registry")).FullName;
        using var timer = new PeriodicTimer(ScanInterval, time);
        do await ScanAsync(new(folder), cancel);
        while (await timer.WaitForNextTickAsync(cancel));
    }

    private async Task ScanAsync(DirectoryInfo folder, CancellationToken cancel)
    {
        var sockets = folder.Exists ? folder.GetFiles("*", new EnumerationOptions { RecurseSubdirectories = true }) : [];
        var present = sockets.Select(s => new Registrar(s.FullName, s.LastWriteTimeUtc)).ToList();
        foreach (var gone in _known.Keys.Except(present))
            _known.TryRemove(gone, out _);
        await Task.WhenAll(
            present.Where(IsDue).Select(async r => _known[r] = (await RegisterAsync(r.Socket, cancel), time.GetTimestamp()))
        );

        List<CsiDriver> drivers =
        [
            .. _known.OrderByDescending(k => k.Key.Created).Select(k => k.Value.Driver).OfType<CsiDriver>().DistinctBy(d => d.Name),
        ];
        if (All?.SequenceEqual(drivers) == true)
            return;
        All = drivers;
        Changed?.Invoke();
    }

    private bool IsDue(Registrar registrar) =>
        !_known.TryGetValue(registrar, out var last) || (last.Driver is null && time.GetElapsedTime(last.Asked) > RetryInterval);

    private async Task<CsiDriver?> RegisterAsync(string socket, CancellationToken cancel)
    {
        var options = new CallOptions(deadline: DateTime.UtcNow + RetryInterval, cancellationToken: cancel);
        try
        {
            using var connection = new PluginConnection(socket);
            var registrar = new Wire.Registration.RegistrationClient(connection.Channel);
            var plugin = await registrar.GetInfoAsync(new(), options);
            if (plugin.Type != "CSIPlugin" || !plugin.SupportedVersions.Any(v => v.TrimStart('v').Split('.')[0] == "1"))
            {
                await registrar.NotifyRegistrationStatusAsync(new() { Error = "this kubelet supports only CSI 1.x plugins" }, options);
                return null;
            }
            var driver = await DescribeAsync(plugin.Name, plugin.Endpoint.Length > 0 ? paths.ToMachine(plugin.Endpoint) : socket, options);
            await registrar.NotifyRegistrationStatusAsync(new() { PluginRegistered = true }, options);
            logger.LogInformation("Registered CSI driver {Driver} at {Socket}", driver.Name, driver.Socket);
            return driver;
        }
        catch (Exception e) when (e is RpcException or RuntimeException)
        {
            cancel.ThrowIfCancellationRequested();
            logger.LogWarning(
                "Cannot register the plugin at {Socket}, will retry: {Error}",
                socket,
                (e as RpcException)?.Status.Detail ?? e.Message
            );
            return null;
        }
    }

    private static async Task<CsiDriver> DescribeAsync(string name, string socket, CallOptions options)
    {
        using var connection = new PluginConnection(socket);
        var node = new Wire.Node.NodeClient(connection.Channel);
        var capabilities = (await node.NodeGetCapabilitiesAsync(new(), options)).Capabilities;
        return new(name, socket, await node.NodeGetInfoAsync(new(), options), [.. capabilities.Select(c => c.Rpc?.Type ?? default)]);
    }
}
