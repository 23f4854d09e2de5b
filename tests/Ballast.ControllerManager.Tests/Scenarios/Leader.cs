using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Prometheus;

namespace Ballast.ControllerManager.Tests.Scenarios;

/// <summary>One term of a controller manager. It dies at a chosen write: the write is carried out, and its answer is lost.</summary>
internal sealed class Leader : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly CollectorRegistry _registry = Metrics.NewCustomRegistry();
    private readonly Connection _connection;
    private readonly ApiClient _client;
    private readonly Task _running;

    public Leader(Cluster cluster, IReadOnlyList<string> names, int diesAtWrite = int.MaxValue)
    {
        _connection = new(cluster.Server, diesAtWrite);
        _client = ClientFactory.Create(cluster.Client.BaseUri, _connection, "leader");
        var informers = new SharedInformerFactory(_client, cluster.Time, cluster.Logs);
        var context = new ControllerContext(_client, informers, cluster.Events, cluster.Time, cluster.Logs, cluster.Options)
        {
            Metrics = new(_registry),
            Nodes = new FakeHosts(cluster.Time).Access(_client),
        };
        var controllers = KnownControllers
            .Select(names, cluster.Options.Gates)
            .Select(d => (d.Name, (Func<CancellationToken, Task>)d.Create(context)!.RunAsync));
        _running = ControllerManager.RunAsync([.. controllers], informers, NullLogger.Instance, _stop.Token);
        Synced = informers.WaitForSyncAsync(_stop.Token);
    }

    public Task Synced { get; }

    public bool IsDead => _connection.IsCut;

    public int Requests => _connection.Requests;

    /// <summary>The resource of each object that it has created.</summary>
    public IEnumerable<string> Created => _connection.Created;

    public async Task<string> ScrapeAsync()
    {
        using var text = new MemoryStream();
        await _registry.CollectAndExportAsTextAsync(text);
        return Encoding.UTF8.GetString(text.ToArray());
    }

    /// <summary>Afterwards no write of it is under way, as fencing guarantees in a cluster.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.Null(_running.Exception);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _client.Dispose();
        _connection.Dispose();
        _stop.Dispose();
    }

    private sealed class Connection(HttpMessageHandler server, int lastWrite) : DelegatingHandler(server)
    {
        private int _writes;
        private int _requests;

        public bool IsCut => Volatile.Read(ref _writes) >= lastWrite;

        public int Requests => Volatile.Read(ref _requests);

        public ConcurrentQueue<string> Created { get; } = [];

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref _requests);
            if (request.Method == HttpMethod.Get ? IsCut : Interlocked.Increment(ref _writes) > lastWrite)
                throw new HttpRequestException("the leader is dead");
            var answer = await base.SendAsync(request, CancellationToken.None);
            if (answer.StatusCode == HttpStatusCode.Created)
                Created.Enqueue(request.RequestUri!.Segments[^1]);
            return IsCut ? throw new HttpRequestException("the answer is lost") : answer;
        }
    }
}
