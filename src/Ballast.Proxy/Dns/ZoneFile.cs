using Ballast.ComponentBase.Commands;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Dns;

/// <summary>Keeps the settings and the names' objects on disk, so that a restarted server answers while the API is down.</summary>
internal sealed class ZoneFile
{
    private readonly StateFile<Saved> _file;
    private readonly ServiceCatalog _catalog;
    private readonly SettingsWatch _settings;
    private readonly SyncLoop _loop;

    public ZoneFile(string path, ServiceCatalog catalog, SettingsWatch settings, ComponentContext context)
    {
        _file = new(path, context.Logs.CreateLogger<ZoneFile>());
        _catalog = catalog;
        _settings = settings;
        _loop = new("saved names", TimeSpan.FromSeconds(DnsRecord.TtlSeconds), TimeSpan.FromMinutes(10), context);
        settings.Changed += _loop.Request;
        catalog.Services.AddHandler(changed: _ => _loop.Request());
        catalog.Slices.AddHandler(changed: slice =>
        {
            if (ServiceCatalog.IsHeadless(slice))
                _loop.Request();
        });
    }

    /// <summary>Fills the catalog and the settings, before their informers start. False if there is nothing usable.</summary>
    public bool TryRestore()
    {
        if (_file.Read() is not ({ } services, { } slices, var settings))
            return false;
        if (settings is not null)
            _settings.Restore(settings);
        _catalog.Services.Seed(services);
        _catalog.Slices.Seed(slices);
        return true;
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        await Task.WhenAll(_catalog.WaitForSyncAsync(cancel), _settings.WaitAsync());
        await _loop.RunAsync((_, stop) => SaveAsync(stop), cancel);
    }

    private Task SaveAsync(CancellationToken cancel)
    {
        // Annotations can be large, and no name depends on them.
        var saved = new Saved(
            [.. _catalog.Services.Store.List().Select(s => s with { Metadata = s.Metadata with { Annotations = null } })],
            [
                .. _catalog
                    .Slices.Store.List()
                    .Where(ServiceCatalog.IsHeadless)
                    .Select(s => s with { Metadata = s.Metadata with { Annotations = null } }),
            ],
            _settings.Current.Render()
        );
        return _file.WriteAsync(saved, cancel);
    }

    internal sealed record Saved(List<V1Service>? Services, List<V1EndpointSlice>? Slices, string? Settings = null);
}
