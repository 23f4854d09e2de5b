using System.Net;
using Ballast.Client;
using Ballast.ComponentBase.Http;
using Ballast.Drills.Linearizability;
using Ballast.Drills.Recordings;
using k8s.Models;

namespace Ballast.Drills.Workloads;

/// <summary>The steady traffic of one scenario. Most of it goes through the endpoint, with the retries that any client makes.</summary>
internal sealed class Workload(Sandbox sandbox, Recording seen, Random random, TimeProvider time) : IAsyncDisposable
{
    /// <summary>Enough for the load balancer to give some to each API server.</summary>
    private const int Connections = 6;

    /// <summary>Each gets an API server at random. One of three is left without any in 4 % of the runs.</summary>
    private const int WatchersInPods = 8;
    private const int IngressClients = 4;
    private const int UnansweredPerRegister = 8;
    private static readonly TimeSpan WatchTimeout = TimeSpan.FromSeconds(15);

    private readonly ApiClient[] _clients = [.. Enumerable.Range(0, Connections).Select(_ => sandbox.Connect())];
    private readonly List<ApiClient> _inPods = [];
    private readonly Loops _requests = new(seen, time);
    private readonly Loops _watches = new(seen, time);
    private int _entries;

    private string Journal => sandbox.Metadata("journal").Name;

    private string ConfigMaps => $"api/v1/namespaces/{sandbox.Namespace}/configmaps";

    public async Task StartAsync(CancellationToken cancel)
    {
        await _clients[0].Resources<V1ConfigMap>().CreateAsync(new() { Metadata = sandbox.Metadata("journal") }, cancel);
        foreach (var (index, api) in _clients.Index())
        {
            // One after the other, or the load balancer would see the same counts of connections for all of them.
            await ReadCachedAsync(api, cancel);
            var client = $"client-{index + 1}";
            _requests.Request(client, Traffic.Writes, 1, token => AppendAsync(client, api, token));
            _requests.Request(client, Traffic.Reads, 0.5, token => ReadCachedAsync(api, token));
            _requests.Request(client, Traffic.Mixed, 0.25, Contender(client, api));
            _watches.Repeat(0.2, Watcher(client, api).FollowAsync);
        }

        _requests.Request("new connections", Traffic.Connections, 0.7, ConnectAsync);
        foreach (var (index, api) in _clients.Take(2).Index())
            _requests.Repeat(0.5, new ElectedClient($"candidate-{index + 1}", api, sandbox, Journal, seen, time).ServeTermAsync);
    }

    /// <summary>Adds work for the scheduler and the controller manager, and requests to the application.</summary>
    public async Task AddCanariesAsync(Application? application, CancellationToken cancel)
    {
        var canaries = new Canaries(_clients[^1], sandbox, time);
        await canaries.CreateAsync(cancel);
        _requests.Request("scheduler", Traffic.Scheduler, 0.7, canaries.ScheduleAsync);
        _requests.Request("controllers", Traffic.Controllers, 0.7, canaries.ReconcileAsync);
        if (application is { Answers: true })
            _requests.Request("application", Traffic.Application, 0.2, application.AskAsync);
    }

    /// <summary>Adds watchers whose connections are a pod's, to the Service <c>kubernetes</c>. They send no pings.</summary>
    public void AddWatchersInPods(IPEndPoint relay)
    {
        while (_inPods.Count < WatchersInPods)
        {
            _inPods.Add(ClientFactory.CreateDirect(sandbox.Kubeconfig, relay, Sandbox.UserAgent, pings: false));
            _watches.Repeat(0.2, Watcher($"{Sighting.InPod}{_inPods.Count}", _inPods[^1]).FollowAsync);
        }
    }

    /// <summary>Adds clients that ask the application through the ingress.</summary>
    public void AddIngressClients(ApplicationIngress ingress)
    {
        foreach (var number in Enumerable.Range(1, IngressClients))
            _requests.Request($"visitor-{number}", Traffic.Ingress, 0.05, ingress.AskAsync);
    }

    /// <summary>Adds bare TCP connections to the endpoint. The other clients retry one that is refused, and so would hide it.</summary>
    public void AddBareConnections() => _requests.Request("bare connections", Traffic.Connections, 0.05, async cancel =>
        {
            using var socket = await new Dialer().ConnectAsync(_clients[0].BaseUri.IdnHost, _clients[0].BaseUri.Port, cancel);
        });

    /// <summary>Names a part of the workload that has had no success since a moment; null if all have.</summary>
    public string? UnservedSince(double moment) =>
        _requests.UnservedSince(moment)
        ?? (seen.LeaderWrites.Any(w => w.At > moment) ? null : "the leader-elected client does not write")
        ?? (seen.Sightings.DistinctBy(s => s.Watcher).Count() == Connections + _inPods.Count ? null : "a watcher cannot list");

    /// <summary>Stops writing, lets the watchers catch up, and reads what is stored.</summary>
    public async Task FinishAsync(CancellationToken cancel)
    {
        await _requests.StopAsync();
        var last = seen.Ledger.Max(w => w.Version);
        await Outage.WaitOutAsync(
            _ => Task.FromResult(seen.Sightings.GroupBy(s => s.Watcher).FirstOrDefault(w => w.Last().Version < last)?.Key),
            WatchTimeout,
            time,
            cancel
        );
        await _watches.StopAsync();
        var stored = await _clients[0].Resources<V1ConfigMap>().ListAsync(new(sandbox.Namespace), cancel);
        seen.Stored = stored.Items.ToDictionary(m => m.Metadata.Name, m => Sandbox.Number(m.Metadata.ResourceVersion));
    }

    public async ValueTask DisposeAsync()
    {
        await using (_watches)
            await _requests.DisposeAsync();
        foreach (var client in _clients.Concat(_inPods))
            client.Dispose();
    }

    private async Task AppendAsync(string client, ApiClient api, CancellationToken cancel)
    {
        var entry = new V1ConfigMap { Metadata = sandbox.Metadata($"entry-{Interlocked.Increment(ref _entries)}") };
        var made = (await api.Resources<V1ConfigMap>().CreateAsync(entry, cancel)).Metadata;
        seen.Ledger.Enqueue(new(client, seen.Now, made.Name, Sandbox.Number(made.ResourceVersion)));
        Identify(client, made);
    }

    private Task ReadCachedAsync(ApiClient api, CancellationToken cancel) =>
        api.GetAsync<V1ConfigMapList>($"{ConfigMaps}?resourceVersion=0&fieldSelector=metadata.name%3D{Journal}", cancel);

    private async Task ConnectAsync(CancellationToken cancel)
    {
        using var api = sandbox.Connect();
        await api.Resources<V1ConfigMap>().GetAsync(sandbox.Namespace, Journal, cancel);
    }

    /// <summary>All clients fight over one object. They move on to another before its history gets too vague to check.</summary>
    private Func<CancellationToken, Task> Contender(string client, ApiClient api)
    {
        var choices = new Random(random.Next());
        ObjectClient? user = null;
        return async cancel =>
        {
            var name = sandbox.Metadata($"register-{seen.Epoch}-{seen.Objects.Unanswered / UnansweredPerRegister}").Name;
            if (user?.ConfigMap != name)
                user = new(client, "endpoint", api.HttpClient, new(api.BaseUri, ConfigMaps), name, seen.Objects, choices);
            if (await user.UseAsync(cancel) is { } failure)
                throw new HttpRequestException(failure);
        };
    }

    private Follower<V1ConfigMap> Watcher(string client, ApiClient api) =>
        new(
            api.Resources<V1ConfigMap>(),
            new(sandbox.Namespace),
            list =>
                seen.Sightings.Enqueue(
                    new(client, seen.Now, null, "", Sandbox.Number(list.Metadata.ResourceVersion))
                    {
                        Items = list.Items.Select(m => Sandbox.Number(m.Metadata.ResourceVersion)).ToHashSet(),
                    }
                ),
            change =>
            {
                var metadata = change.Object.Metadata;
                seen.Sightings.Enqueue(new(client, seen.Now, change.Type, metadata.Name ?? "", Sandbox.Number(metadata.ResourceVersion)));
                if (change.Type != WatchEventType.Bookmark)
                    Identify(client, metadata);
            }
        );

    private void Identify(string client, V1ObjectMeta metadata)
    {
        seen.Identify($"resourceVersion {metadata.ResourceVersion}", $"{metadata.Name} ({metadata.Uid})", client);
        seen.Identify($"UID {metadata.Uid}", metadata.Name, client);
    }
}
