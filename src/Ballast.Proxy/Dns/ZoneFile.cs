using Ballast.ComponentBase.Commands;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Dns;

/// <summary>Keeps the objects behind the cluster's names on disk, so that a restarted server can answer while the API is down.</summary>
internal sealed class ZoneFile
{
    private readonly StateFile<Saved> _file;
    private readonly ServiceCatalog _catalog;
    private readonly SyncLoop _loop;

    public ZoneFile(string path, ServiceCatalog catalog, ComponentContext context)
    {
        (_file, _catalog) = (new(path, context.Logs.CreateLogger<ZoneFile>()), catalog);
        _loop = new("saved names", TimeSpan.FromSeconds(DnsRecord.TtlSeconds), TimeSpan.FromMinutes(10), context);
        catalog.Services.AddHandler(changed: _ => _loop.Request());
        catalog.Slices.AddHandler(changed: slice =>
        {
            if (ServiceCatalog.IsHeadless(slice))
                _loop.Request();
        });
    }

    /// <summary>Puts what was saved into the catalog, before its informers start. False if there is nothing usable.</summary>
    public bool TryRestore()
    {
        if (_file.Read() is not ({ } services, { } slices))
            return false;
        _catalog.Services.Seed(services);
        _catalog.Slices.Seed(slices);
        return true;
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        await _catalog.WaitForSyncAsync(cancel);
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
            ]
        );
        return _file.WriteAsync(saved, cancel);
    }

    private sealed record Saved(List<V1Service>? Services, List<V1EndpointSlice>? Slices);
}
