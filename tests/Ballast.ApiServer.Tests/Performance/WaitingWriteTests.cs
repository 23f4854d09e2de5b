using System.Text.Json.Nodes;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ApiServer.Tests.Groups;
using Ballast.Testing.ApiServer;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.ApiServer.Tests.Performance;

/// <summary>Trees that live while their write waits for etcd are copied by the collector.</summary>
public sealed class WaitingWriteTests
{
    private const string Volume = """
        {"apiVersion":"v1","kind":"PersistentVolume","metadata":{"name":"x"},
         "spec":{"accessModes":["ReadWriteOnce"],"capacity":{"storage":"1Gi"},"hostPath":{"path":"/x"}}}
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_write_that_waits_holds_no_tree()
    {
        var gate = new Gate();
        var store = new ResourceStore(
            BuiltIns.Find("persistentvolumes"),
            new InMemoryObjectStore(),
            new InMemoryCatalog(),
            gate,
            TimeProvider.System,
            NullLogger<ResourceStore>.Instance
        );
        var request = new ResourceRequest(UserInfo.ApiServer, "", "x");

        await CheckAsync(() => store.CreateAsync(request, JsonNode.Parse(Volume)!.AsObject(), Cancel), trees: 1);
        await CheckAsync(() => store.UpdateAsync(request, Labelled, Cancel), trees: 2);

        async Task CheckAsync(Func<Task> begin, int trees)
        {
            var write = begin();
            GC.Collect();
            Assert.False(write.IsCompleted, write.Exception?.Message);
            Assert.Equal(Enumerable.Repeat(false, trees), gate.Trees.Select(tree => tree.IsAlive));
            gate.Open();
            await write;
        }

        static ValueTask<JsonObject> Labelled(JsonObject? now)
        {
            now!["metadata"]!["labels"] = new JsonObject { ["a"] = "b" };
            return new(now);
        }
    }

    /// <summary>Sees each write's trees, and holds it up in its commit.</summary>
    private sealed class Gate : IWriteAdmission, IWriteCharge
    {
        private TaskCompletionSource<IDisposable> _opened = new();

        public List<WeakReference> Trees { get; private set; } = [];

        public void Open() => _opened.SetResult(Stream.Null);

        public ValueTask MutateAsync(AdmissionAttributes attributes, CancellationToken cancel) => default;

        public ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
        {
            Trees = [.. new[] { attributes.Document, attributes.Old }.OfType<JsonObject>().Select(tree => new WeakReference(tree))];
            (attributes.Charge, _opened) = (this, new(TaskCreationOptions.RunContinuationsAsynchronously));
            return default;
        }

        public ValueTask<IDisposable> LockAsync(CancellationToken cancel) => new(_opened.Task);

        public Task<IReadOnlyList<WriteCondition>> PrepareAsync(CancellationToken cancel) =>
            Task.FromResult<IReadOnlyList<WriteCondition>>([]);
    }
}
