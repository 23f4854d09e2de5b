using System.Net;
using Ballast.ApiServer.Server;
using Ballast.ApiServer.Storage;
using Ballast.Etcd;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Models;

/// <summary>What an API server waits for before it reads or writes the <see cref="ObjectStore"/>.</summary>
internal interface IStorageModel
{
    /// <summary>Whether its watches hear of changes now.</summary>
    bool IsWatching { get; }

    /// <summary>Completes when a consistent read may be answered.</summary>
    Task ReadAsync(CancellationToken cancel);

    /// <param name="commit">Called at the moment at which the write takes effect, if it ever does.</param>
    Task WriteAsync(string key, Action commit, CancellationToken cancel);

    /// <summary>Null if the server is ready.</summary>
    Task<string?> ProbeAsync(CancellationToken cancel);
}

/// <summary>An API server without its handlers: it takes as long as its storage does, and fails as that does.</summary>
internal sealed class ApiServerModel(Process process, ObjectStore store, IStorageModel storage)
{
    public const string Service = "apiserver";

    public IStorageModel Storage => storage;

    public HeartbeatSchedule Heartbeats { get; } = new(async () => await storage.ProbeAsync(CancellationToken.None) is null, process);

    /// <summary>One that has the store on its own disk, for simulations that are not about etcd.</summary>
    public static void AddAlone(Host host, ObjectStore store) =>
        host.AddService(Service, process => process.Listener = new ApiServerModel(process, store, new OwnDisk(process)));

    public async Task<HttpResponseMessage> ServeAsync(Request request, CancellationToken cancel)
    {
        HttpResponseMessage? response = null;
        try
        {
            if (request.Method != HttpMethod.Get)
                await storage.WriteAsync(request.Url.AbsolutePath, () => response = store.Serve(request), cancel);
            else if (!request.Url.Query.Contains("watch=true", StringComparison.Ordinal))
                await storage.ReadAsync(cancel);
            return response ?? store.Serve(request);
        }
        catch (Exception failure) when (failure is StorageException or EtcdException)
        {
            return ObjectStore.Failure(HttpStatusCode.GatewayTimeout, "Timeout", failure.Message);
        }
    }

    private sealed class OwnDisk(Process process) : IStorageModel
    {
        public bool IsWatching => true;

        public Task ReadAsync(CancellationToken cancel) => process.AfterAsync(process.Host.UntilSynced);

        public async Task WriteAsync(string key, Action commit, CancellationToken cancel)
        {
            await process.AfterAsync(0.002 + process.Host.Disk.Draw(process.World));
            commit();
        }

        public Task<string?> ProbeAsync(CancellationToken cancel) => Task.FromResult<string?>(null);
    }
}
