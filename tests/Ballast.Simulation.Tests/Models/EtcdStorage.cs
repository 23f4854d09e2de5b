using System.Text;
using System.Text.Json;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Storage;
using Ballast.ApiServer.Storage.Caching;
using Ballast.Etcd;
using Ballast.Simulation.Tests.Networking;
using Ballast.Simulation.Tests.Worlds;
using Prometheus;
using KeyChange = Ballast.ApiServer.Storage.KeyChange;

namespace Ballast.Simulation.Tests.Models;

/// <summary>
/// API servers with the real etcd client, <see cref="EtcdWriter"/> and <see cref="EtcdProbe"/>. What they store is the number of a write,
/// which takes effect when etcd commits that. It checks that none does so twice, or after its server has said that it has failed.
/// </summary>
internal sealed class EtcdStorage
{
    private const string Root = "/registry/";

    private static readonly GroupResource Resource = new("", "writes");
    private static readonly StorageMetrics Unread = new(Metrics.NewCustomRegistry());

    private readonly EtcdModel _etcd;
    private readonly List<Write> _writes = [];

    public EtcdStorage(EtcdModel etcd, IReadOnlyList<Host> hosts, ObjectStore store)
    {
        _etcd = etcd;
        etcd.Keys.Put += stored => Committed(stored.Value.Span, hosts[0].World);
        foreach (var host in hosts)
            host.AddService(ApiServerModel.Service, process =>
                process.Listener = new ApiServerModel(process, store, new Server(this, process))
            );
    }

    /// <inheritdoc cref="EtcdTransport"/>
    public bool HidesLostAnswers { get; init; }

    private void Committed(ReadOnlySpan<byte> value, World world)
    {
        if (value.IsEmpty)
            return; // The write epoch.
        var json = new Utf8JsonReader(value);
        while (json.Read() && json.TokenType != JsonTokenType.Number) { }
        var write = _writes[json.GetInt32()];
        if (write.IsApplied || write.WasRefused)
            world.Fail($"a write of {write.Key} is applied {(write.IsApplied ? "twice" : "after its failure was reported")}");
        write.IsApplied = true;
        write.Commit();
    }

    private sealed record Write(string Key, Action Commit)
    {
        public bool IsApplied { get; set; }

        public bool WasRefused { get; set; }
    }

    private sealed class Server : IStorageModel, IKeyHistory
    {
        private readonly EtcdStorage _all;
        private readonly Process _process;
        private readonly IKeyValues _client;
        private readonly EtcdWriter _writer;
        private readonly EtcdProbe _probe;

        public Server(EtcdStorage all, Process process)
        {
            (_all, _process) = (all, process);
            var members = all._etcd.Hosts.ToDictionary(host => new Uri($"http://{host}:2379"));
            var options = new EtcdOptions([.. members.Keys]).ForServer();
            _client = new EtcdClient(options with { Invoker = url => TransportTo(members[url]) }, process).KeyValues;
            _writer = new(_client, new(_client), Root, new(Root, Resource, new()), Resource, Unread, this);
            _probe = new(_client.CurrentRevisionAsync, process);

            EtcdTransport TransportTo(Host member) =>
                new(
                    process,
                    Channel.To(process, member, EtcdModel.Service, options.DialTimeout.TotalSeconds, Endpoint.KeepAlive),
                    all.HidesLostAnswers
                );
        }

        public bool IsWatching => _all._etcd.Feeds(_process.Host);

        public long Revision => _all._etcd.Keys.Revision;

        public Task ReadAsync(CancellationToken cancel) => _client.CurrentRevisionAsync(cancel);

        public Task<string?> ProbeAsync(CancellationToken cancel) => _probe.AskAsync(cancel);

        /// <summary>As a patch does, it starts over on the newest object after a conflict.</summary>
        public async Task WriteAsync(string key, Action commit, CancellationToken cancel)
        {
            var (write, value) = (new Write(key, commit), Encoding.UTF8.GetBytes($$"""{"write":{{_all._writes.Count}},"metadata":{} }"""));
            for (_all._writes.Add(write); ; )
            {
                try
                {
                    await _writer.PutAsync(key, _all._etcd.Keys.ModRevisionOf(Root + key), value, lease: 0, [], cancel);
                    if (!write.IsApplied)
                        _process.World.Fail($"a write of {key} is acknowledged, and was not applied");
                    return;
                }
                catch (StorageException failure) when (failure.Error is StorageError.Conflict or StorageError.KeyExists) { }
                catch (StorageException failure) when (failure.Error is StorageError.Unavailable)
                {
                    write.WasRefused = true;
                    if (write.IsApplied)
                        _process.World.Fail($"a write of {key} is applied, and its failure was reported");
                    throw;
                }
            }
        }

        public Task<IReadOnlyList<KeyChange>?> ChangesAsync(string key, long after, long until, CancellationToken cancel) =>
            Task.FromResult<IReadOnlyList<KeyChange>?>(
                IsWatching
                    ?
                    [
                        .. _all
                            ._etcd.Keys.HistoryOf(Root + key)
                            .Where(at => at.ModRevision > after)
                            .Select(at => new KeyChange(at.ModRevision, false)),
                    ]
                    : null
            );
    }
}
