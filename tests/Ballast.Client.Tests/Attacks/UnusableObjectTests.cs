using System.Net.Http.Headers;
using Ballast.ApiMachinery.Objects;
using Ballast.Client.Informers;
using Ballast.Testing;
using Ballast.Testing.Api;
using k8s.Models;

namespace Ballast.Client.Tests.Attacks;

/// <summary>Somebody may write objects, and got one past the API server that its clients cannot use.</summary>
public sealed class UnusableObjectTests : IAsyncDisposable
{
    private const string Path = "http://in-memory/api/v1/namespaces/default/configmaps";
    private const string Poison = """{"data":{"v":{"not":"a text"}}}""";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private readonly InMemoryApiServer _server = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Journal _journal = new();
    private readonly HttpMessageInvoker _attacker;
    private readonly ApiClient _client;
    private readonly Informer<V1ConfigMap> _informer;
    private Task _run = Task.CompletedTask;

    public UnusableObjectTests()
    {
        _attacker = new(_server, disposeHandler: false);
        _client = _server.CreateClient();
        _informer = new(_client.Resources<V1ConfigMap>(), ListScope.All, TimeProvider.System, _journal);
    }

    [Fact]
    public async Task One_in_a_list_is_left_out_and_the_others_are_there()
    {
        await CreateAsync("bad", """{"v":{"not":"a text"}}""");
        await CreateAsync("good", """{"v":"1"}""");
        await StartAsync();
        Assert.Equal("good", Assert.Single(_informer.Store.List()).Metadata.Name);
        await Assert.ThrowsAsync<System.Text.Json.JsonException>(() => _client.Resources<V1ConfigMap>().ListAsync(ListScope.All, Cancel));
    }

    [Fact]
    public async Task One_that_becomes_so_stays_as_it_was_until_it_is_mended_or_deleted()
    {
        await CreateAsync("mended", """{"v":"1"}""");
        await CreateAsync("deleted", """{"v":"1"}""");
        await StartAsync();
        await PatchAsync("mended", Poison);
        await PatchAsync("deleted", Poison);
        await CreateAsync("last", """{"v":"1"}""");
        await Eventually.TrueAsync(() => Value("last") == "1", "the watch to go on");
        Assert.Equal(("1", "1"), (Value("mended"), Value("deleted")));
        await PatchAsync("mended", """{"data":{"v":"2"}}""");
        await SendAsync(HttpMethod.Delete, $"{Path}/deleted", null);
        await Eventually.TrueAsync(() => Value("mended") == "2" && Value("deleted") is null, "both to be followed");
    }

    /// <summary>The garbage collector must free it from an owner that is deleted without its dependents.</summary>
    [Fact]
    public async Task A_metadata_handler_hears_of_its_owners_and_of_its_end()
    {
        string? owner = null,
            gone = null;
        _informer.AddMetadataHandler(seen => owner = seen.OwnerReferences[0].Uid, last => gone = last.Name);
        await SendAsync(HttpMethod.Post, Path, """{"metadata":{"name":"bad","ownerReferences":[{"uid":"1"}]},"data":{"v":{}}}""");
        await StartAsync();
        Assert.Equal(("1", 0), (owner, _informer.Store.Count));
        await SendAsync(HttpMethod.Delete, $"{Path}/bad", null);
        await Eventually.TrueAsync(() => gone == "bad");
    }

    [Fact]
    public async Task It_is_named_in_the_log_once_a_version_however_often_it_is_listed()
    {
        await CreateAsync("bad", """{"v":{"not":"a text"}}""");
        var lists = 0;
        _informer.Listed += () => lists++;
        await StartAsync();
        var hold = new TaskCompletionSource();
        _server.Intercept = async (request, _) =>
        {
            if (request.RequestUri!.Query.Contains("watch=true", StringComparison.Ordinal))
                await hold.Task;
            return null;
        };
        _server.EndWatches(cleanly: false);
        await CreateAsync("good", """{"v":"1"}""");
        _server.Compact();
        hold.SetResult();
        await Eventually.TrueAsync(() => Volatile.Read(ref lists) > 1, "the next list");
        Assert.Contains(
            "default/bad",
            Assert.Single(_journal.Lines, l => l.StartsWith("Error", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
        await PatchAsync("bad", """{"data":{"w":"1"}}""");
        await Eventually.TrueAsync(
            () => _journal.Lines.Count(l => l.StartsWith("Error", StringComparison.Ordinal)) == 2,
            "the next version's line"
        );
    }

    [Fact]
    public async Task One_that_an_index_throws_for_is_left_out_and_the_others_are_there()
    {
        var byValue = _informer.Store.AddIndex("value", m => [m.Data["v"]]);
        await CreateAsync("bad", "{}");
        await CreateAsync("good", """{"v":"1"}""");
        await StartAsync();
        Assert.Equal("good", Assert.Single(_informer.Store.List()).Metadata.Name);
        await PatchAsync("good", """{"data":{"v":null}}""");
        await CreateAsync("last", """{"v":"1"}""");
        await Eventually.TrueAsync(() => byValue.Count("1") == 2, "the watch to go on");
    }

    [Fact]
    public async Task A_null_in_a_list_is_dropped_also_where_only_metadata_is_read()
    {
        await SendAsync(
            HttpMethod.Post,
            Path,
            """{"metadata":{"name":"owned","ownerReferences":[null,{"uid":"1","name":",null"},null]}}"""
        );
        await StartAsync();
        Assert.Equal(",null", Assert.Single(_informer.Store.Get("default", "owned")!.Metadata.OwnerReferences).Name);
        var metadata = await _client.MetadataOf(new GroupVersionResource("", "v1", "configmaps")).ListAsync(ListScope.All, Cancel);
        Assert.Equal(",null", Assert.Single(Assert.Single(metadata.Items).Metadata.OwnerReferences).Name);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _run;
        _attacker.Dispose();
        _client.Dispose();
        _stop.Dispose();
        _server.Dispose();
    }

    private async Task StartAsync()
    {
        _run = _informer.RunAsync(_stop.Token);
        await _informer.WaitForSyncAsync(Cancel).WaitAsync(Patience.Seconds(30), Cancel);
    }

    private string? Value(string name) => _informer.Store.Get("default", name)?.Data["v"];

    private Task CreateAsync(string name, string data) =>
        SendAsync(HttpMethod.Post, Path, $$"""{"metadata":{"name":"{{name}}"},"data":{{data}}}""");

    private Task PatchAsync(string name, string patch) => SendAsync(HttpMethod.Patch, $"{Path}/{name}", patch);

    private async Task SendAsync(HttpMethod method, string path, string? body)
    {
        using var request = new HttpRequestMessage(method, path);
        if (body is not null)
            request.Content = new StringContent(
                body,
                new MediaTypeHeaderValue(method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json")
            );
        using var response = await _attacker.SendAsync(request, Cancel);
        response.EnsureSuccessStatusCode();
    }
}
