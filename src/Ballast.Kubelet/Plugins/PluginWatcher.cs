using System.Collections.Concurrent;
using Ballast.ComponentBase.Waiting;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Volumes;
using Grpc.Core;
using Wire = global::PluginRegistration.V1;

namespace Ballast.Kubelet.Plugins;

/// <summary>A plugin that has registered.</summary>
internal interface IPlugin
{
    string Name { get; }
}

/// <summary>Takes the plugins of one type from the <see cref="PluginWatcher"/>.</summary>
internal interface IPluginHandler
{
    /// <summary>As plugins name it, such as <c>CSIPlugin</c>.</summary>
    string Type { get; }

    /// <summary>Why it cannot be used, for the plugin's log; null if it can.</summary>
    string? Validate(string name, IReadOnlyList<string> versions);

    /// <exception cref="RuntimeException">It does not answer. It is asked again later.</exception>
    Task<IPlugin> RegisterAsync(string name, string socket, IReadOnlyList<string> versions, CancellationToken cancel);

    /// <summary>Gets the newest plugin of each name: after the first scan, and after each change.</summary>
    void Update(IReadOnlyList<IPlugin> plugins);
}

/// <summary>Registers the plugins that have a socket in <c>ROOT/plugins_registry</c>.</summary>
internal sealed class PluginWatcher(string root, HostPaths paths, IReadOnlyList<IPluginHandler> handlers, TimeProvider time, ILogger logger)
{
    /// <summary>How long a plugin may take to answer while it registers.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ScanInterval = TimeSpan.FromSeconds(1);
    private static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(500), TimeSpan.FromMinutes(2));

    private readonly ConcurrentDictionary<Registrar, (Registration? Result, long Asked, int Attempts)> _known = new();
    private readonly Dictionary<IPluginHandler, List<IPlugin>> _told = [];

    /// <summary>A registrar that restarts creates its socket again, and must be asked again.</summary>
    private readonly record struct Registrar(string Socket, DateTime Created);

    private sealed record Registration(IPluginHandler Handler, IPlugin Plugin);

    public async Task RunAsync(CancellationToken cancel)
    {
        // Drivers mount these as hostPath volumes of type Directory.
        Directory.CreateDirectory(Path.Combine(root, "plugins"));
        var folder = Directory.CreateDirectory(Path.Combine(root, "plugins_registry")).FullName;
        while (true)
        {
            var next = Ticker.NextAsync(ScanInterval, time, cancel);
            await ScanAsync(new(folder), cancel);
            await next;
        }
    }

    internal async Task ScanAsync(DirectoryInfo folder, CancellationToken cancel)
    {
        var sockets = folder.Exists ? folder.GetFiles("*", new EnumerationOptions { RecurseSubdirectories = true }) : [];
        var present = sockets.Select(s => new Registrar(s.FullName, s.LastWriteTimeUtc)).ToList();
        foreach (var gone in _known.Keys.Except(present))
            _known.TryRemove(gone, out _);
        await Task.WhenAll(
            present
                .Where(IsDue)
                .Select(async r =>
                    _known[r] = (await TryRegisterAsync(r.Socket, cancel), time.GetTimestamp(), _known.GetValueOrDefault(r).Attempts + 1)
                )
        );

        var registered = _known.OrderByDescending(k => k.Key.Created).Select(k => k.Value.Result).OfType<Registration>().ToList();
        foreach (var handler in handlers)
        {
            List<IPlugin> plugins = [.. registered.Where(r => r.Handler == handler).Select(r => r.Plugin).DistinctBy(p => p.Name)];
            if (_told.GetValueOrDefault(handler)?.SequenceEqual(plugins) != true)
                handler.Update(_told[handler] = plugins);
        }
    }

    private bool IsDue(Registrar registrar) =>
        !_known.TryGetValue(registrar, out var last)
        || (last.Result is null && time.GetElapsedTime(last.Asked) >= Retries.After(last.Attempts));

    private async Task<Registration?> TryRegisterAsync(string socket, CancellationToken cancel)
    {
        try
        {
            return await RegisterAsync(socket, cancel);
        }
        catch (RuntimeException e)
        {
            logger.LogWarning("Cannot register the plugin at {Socket}, will retry: {Error}", socket, e.Message);
            return null;
        }
    }

    private async Task<Registration> RegisterAsync(string socket, CancellationToken cancel)
    {
        var info = await CallAsync((registrar, options) => registrar.GetInfoAsync(new(), options));
        var handler = handlers.FirstOrDefault(h => h.Type == info.Type);
        var refusal = handler is null
            ? $"no handler registered for plugin type: {info.Type}"
            : handler.Validate(info.Name, info.SupportedVersions);
        if (refusal is not null)
        {
            await CallAsync((registrar, options) => registrar.NotifyRegistrationStatusAsync(new() { Error = refusal }, options));
            throw new RuntimeException(refusal);
        }
        var endpoint = info.Endpoint.Length > 0 ? paths.ToMachine(info.Endpoint) : socket;
        var plugin = await handler!.RegisterAsync(info.Name, endpoint, info.SupportedVersions, cancel);
        await CallAsync((registrar, options) => registrar.NotifyRegistrationStatusAsync(new() { PluginRegistered = true }, options));
        logger.LogInformation("Registered {Type} {Name} at {Socket}", info.Type, info.Name, endpoint);
        return new(handler, plugin);

        Task<T> CallAsync<T>(Func<Wire.Registration.RegistrationClient, CallOptions, AsyncUnaryCall<T>> call) =>
            PluginConnection.CallAsync(socket, Timeout, (channel, options) => call(new(channel), options), cancel);
    }
}
