using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Tests.Groups;
using Ballast.Testing.ApiServer;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ApiServer.Tests.Registry;

/// <summary>A write that is cut short between its steps leaks a Service's address and node ports for minutes.</summary>
public sealed class WriteEffectsTests
{
    private const string Role = """{"apiVersion":"rbac.authorization.k8s.io/v1","kind":"ClusterRole","metadata":{"name":"x"}}""";

    [Theory]
    [InlineData("create")]
    [InlineData("update")]
    [InlineData("delete")]
    public async Task They_outlast_a_client_that_hangs_up_but_not_for_ever(string verb)
    {
        var (time, effects) = (new FakeTimeProvider(), new HeldEffects());
        var definition = BuiltIns.Find("clusterroles") with { Effects = effects };
        var log = NullLogger<ResourceStore>.Instance;
        var store = new ResourceStore(definition, new InMemoryObjectStore(), new InMemoryCatalog(), new NoAdmission(), time, log);
        var request = new ResourceRequest(UserInfo.ApiServer, "", "x");
        using var client = new CancellationTokenSource();
        using var work = CancellationScope.Begin(client.Token);
        if (verb != "create")
            await CreateAsync();
        var etcd = new TaskCompletionSource();
        effects.Until = etcd.Task;

        var write = verb switch
        {
            "create" => CreateAsync(),
            "update" => store.UpdateAsync(request, Labelled, client.Token),
            _ => store.DeleteAsync(request, new DeleteOptions(), client.Token),
        };
        await client.CancelAsync();
        time.Advance(TimeSpan.FromSeconds(29));

        Assert.Equal([false, false], effects.Tokens.Select(token => token.IsCancellationRequested));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal([true, true], effects.Tokens.Select(token => token.IsCancellationRequested));
        etcd.SetException(new TimeoutException());
        await Assert.ThrowsAsync<TimeoutException>(() => write);

        Task CreateAsync() => store.CreateAsync(request, JsonNode.Parse(Role)!.AsObject(), client.Token);

        static ValueTask<JsonObject> Labelled(JsonObject? now)
        {
            now!["metadata"]!["labels"] = new JsonObject { ["a"] = "b" };
            return new(now);
        }
    }

    private sealed class HeldEffects : IWriteEffects
    {
        public Task Until { get; set; } = Task.CompletedTask;

        public CancellationToken[] Tokens { get; private set; } = [];

        public Task<Func<Task>?> BeforeCreateAsync(JsonObject document, bool dryRun, CancellationToken cancel) => HoldAsync(cancel);

        public Task<Func<Task>?> BeforeUpdateAsync(JsonObject document, JsonObject old, bool dryRun, CancellationToken cancel) =>
            HoldAsync(cancel);

        public Task AfterUpdateAsync(JsonObject document, JsonObject old, CancellationToken cancel) => HoldAsync(cancel);

        public Task AfterDeleteAsync(JsonObject document, CancellationToken cancel) => HoldAsync(cancel);

        private async Task<Func<Task>?> HoldAsync(CancellationToken cancel)
        {
            Tokens = [cancel, CancellationScope.Token];
            await Until;
            return null;
        }
    }
}
