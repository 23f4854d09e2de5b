using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Ballast.ComponentBase.Waiting;
using Ballast.Kubelet.Plugins;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Serving;
using Ballast.Kubelet.Volumes;
using Google.Protobuf;
using Grpc.Core;
using Wire = global::DevicePlugins.V1beta1;

namespace Ballast.Kubelet.DevicePlugins;

/// <summary>One kind of device, as its plugin last listed it.</summary>
/// <param name="Plugin">Null if it has not registered with this kubelet yet.</param>
/// <param name="StoppedAt">A timestamp; null while the plugin runs.</param>
internal sealed record DeviceResource(DevicePlugin? Plugin, IReadOnlyList<Wire.Device> Devices, long? StoppedAt)
{
    public IEnumerable<Wire.Device> Healthy => StoppedAt is null ? Devices.Where(d => d.Health == "Healthy") : [];

    /// <summary>Some plugins repeat their list every few seconds.</summary>
    public bool SaysTheSameAs(DeviceResource? other) =>
        other is not null && (Plugin, StoppedAt) == (other.Plugin, other.StoppedAt) && Devices.SequenceEqual(other.Devices);
}

/// <summary>
/// The device plugins that have registered, on <c>device-plugins/kubelet.sock</c> or through the <see cref="PluginWatcher"/>, and their
/// devices. Safe for concurrent use.
/// </summary>
/// <param name="known">The resources of the last kubelet. They have no devices until their plugins register again.</param>
internal sealed partial class DevicePluginRegistry(string folder, IEnumerable<string> known, PodEnvironment environment) : IPluginHandler
{
    private const string Version = "v1beta1";

    /// <summary>How long the devices of a plugin that has stopped still count as capacity; upstream's.</summary>
    private static readonly TimeSpan StopGracePeriod = TimeSpan.FromMinutes(5);

    private readonly ILogger _logger = environment.Logs.CreateLogger<DevicePluginRegistry>();
    private readonly ConcurrentDictionary<string, DeviceResource> _resources = new(
        known.Distinct().Select(name => KeyValuePair.Create(name, new DeviceResource(null, [], environment.Time.GetTimestamp())))
    );
    private readonly Lock _lock = new(); // Guards changes of _resources, and the two fields below.
    private readonly Dictionary<string, CancellationTokenSource> _watches = [];
    private bool _isStopped;

    /// <summary>Raised after devices have come or gone, or their health has changed.</summary>
    public event Action? Changed;

    /// <summary>By name.</summary>
    public IReadOnlyDictionary<string, DeviceResource> Resources => _resources;

    public string Type => "DevicePlugin";

    /// <summary>Whether its plugin has been away for too long to be waited for.</summary>
    public bool IsGone(DeviceResource resource) =>
        resource.StoppedAt is { } stopped && environment.Time.GetElapsedTime(stopped) > StopGracePeriod;

    public async Task RunAsync(CancellationToken cancel)
    {
        // A plugin notices by the loss of its socket that it has to register again.
        foreach (var file in Directory.Exists(folder) ? Directory.GetFiles(folder) : [])
        {
            if (FileStatus.Of(file)?.Kind == FileKind.Socket)
                File.Delete(file);
        }
        try
        {
            await new GrpcServer(Path.Combine(folder, "kubelet.sock"), AnswerAsync, environment.Logs).RunAsync(cancel);
        }
        finally
        {
            lock (_lock)
            {
                _isStopped = cancel.IsCancellationRequested;
                foreach (var name in _watches.Keys.ToList())
                    EndWatch(name);
            }
        }
    }

    public string? Validate(string name, IReadOnlyList<string> versions) =>
        !versions.Contains(Version) ? $"requested API version \"{string.Join(',', versions)}\" is not supported by kubelet: use {Version}"
        : !ExtendedResourceName().IsMatch(name) ? $"the ResourceName \"{name}\" is invalid: it must be like example.com/gpu"
        : null;

    public async Task<IPlugin> RegisterAsync(string name, string socket, IReadOnlyList<string> versions, CancellationToken cancel)
    {
        KubeletMetrics.DevicePluginRegistrations.WithLabels(name).Inc();
        var plugin = await DevicePlugin.ConnectAsync(name, socket, cancel);
        lock (_lock)
        {
            if (_isStopped)
                throw new RuntimeException("the kubelet is stopping");
            EndWatch(name); // In a rolling update, the new plugin may come before the old one has gone.
            var replaced = (_watches[name] = new()).Token;
            _ = Task.Run(() => WatchAsync(plugin, replaced), CancellationToken.None);
        }
        return plugin;
    }

    /// <summary>The end of its stream tells that a plugin has gone.</summary>
    void IPluginHandler.Update(IReadOnlyList<IPlugin> plugins) { }

    private async Task<IMessage?> AnswerAsync(string method, byte[] message, CancellationToken cancel)
    {
        if (method != "/v1beta1.Registration/Register")
            return null;
        var request = Wire.RegisterRequest.Parser.ParseFrom(message);
        if (Validate(request.ResourceName, [request.Version]) is { } refusal)
            throw Refusal(refusal);
        // As upstream, it may begin to listen a moment after it has asked.
        var poll = new Poll(TimeSpan.FromMilliseconds(100), PluginWatcher.Timeout, environment.Time);
        while (true)
        {
            try
            {
                await RegisterAsync(request.ResourceName, Path.Join(folder, request.Endpoint), [Version], cancel);
                _logger.LogInformation("Registered the device plugin of {Resource} at {Socket}", request.ResourceName, request.Endpoint);
                return new Wire.Empty();
            }
            catch (RuntimeException e)
            {
                if (!await poll.NextAsync(cancel))
                    throw Refusal($"failed to dial device plugin: {e.Message}");
            }
        }
    }

    private RpcException Refusal(string message)
    {
        _logger.LogWarning("Cannot register a device plugin: {Error}", message);
        return new(new(StatusCode.Unknown, message));
    }

    private async Task WatchAsync(DevicePlugin plugin, CancellationToken replaced)
    {
        var reason = "it ended the stream";
        try
        {
            await plugin.WatchAsync(devices => Set(new(plugin, devices, StoppedAt: null)), replaced);
        }
        catch (Exception e)
        {
            reason = (e as RpcException)?.Status.Detail ?? e.Message;
        }
        if (replaced.IsCancellationRequested)
            return;
        _logger.LogWarning("The device plugin of {Resource} has stopped, so its devices are unhealthy: {Reason}", plugin.Name, reason);
        Set(new(plugin, _resources.GetValueOrDefault(plugin.Name)?.Devices ?? [], environment.Time.GetTimestamp()));

        void Set(DeviceResource resource)
        {
            lock (_lock)
            {
                if (replaced.IsCancellationRequested || resource.SaysTheSameAs(_resources.GetValueOrDefault(plugin.Name)))
                    return;
                _resources[plugin.Name] = resource;
            }
            Changed?.Invoke();
        }
    }

    private void EndWatch(string name)
    {
        if (_watches.Remove(name, out var watch))
            _ = watch.CancelAsync(); // Its callbacks must not run under the lock.
    }

    [GeneratedRegex(
        @"^(?!requests\.|([^/]*\.)?kubernetes\.io/)[a-z0-9]([-a-z0-9.]{0,242}[a-z0-9])?/[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?\z"
    )]
    private static partial Regex ExtendedResourceName();
}
