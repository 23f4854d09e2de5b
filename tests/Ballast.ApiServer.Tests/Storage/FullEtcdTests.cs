using System.Net;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Tests.Compatibility;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;

namespace Ballast.ApiServer.Tests.Storage;

/// <summary>etcd has raised NOSPACE, and refuses every transaction that has a put.</summary>
public sealed class FullEtcdTests : IAsyncLifetime
{
    private const string Maps = "/api/v1/namespaces/default/configmaps";

    private EtcdCluster _etcd = null!;
    private TcpGate _gate = null!;
    private TestApiServer _server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _etcd = await EtcdCluster.StartAsync();
        var member = _etcd.Members[0];
        await member.StopAsync();
        member.Quota = 8 << 20;
        member.Start();
        await _etcd.WaitUntilHealthyAsync();
        _gate = new(member.ClientUrl);
        _server = await TestApiServer.StartAsync(_etcd, options => options with { EtcdServers = [_gate.Address.ToString()] });
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _gate.DisposeAsync();
        await _etcd.DisposeAsync();
    }

    [Fact]
    public async Task Whatever_upstream_deletes_without_a_put_is_deleted()
    {
        (string Resource, string Document)[] kinds =
        [
            ("secrets", "{}"),
            ("services", "spec: {type: NodePort, ports: [{port: 80}]}"),
            ("leases", "spec: {holderIdentity: a}"),
        ];
        List<string> paths = [];
        foreach (var (resource, document) in kinds)
            paths.Add((await _server.CreateAsync(resource, document)).Path);
        var (_, held) = await _server.CreateAsync("configmaps", "metadata: {finalizers: [example.com/held]}");
        await _server.SendAsync(HttpMethod.Delete, held);
        await FillAsync();

        foreach (var path in paths)
            Assert.Equal((path, HttpStatusCode.OK), (path, (await _server.SendAsync(HttpMethod.Delete, path)).Code));
        Assert.Equal(200, (await _server.PatchAsync(held, "metadata: {finalizers: null}")).Code);
        Assert.Equal(HttpStatusCode.OK, (await _server.SendAsync(HttpMethod.Delete, $"{Maps}?labelSelector=filler")).Code);

        foreach (var path in paths.Append(held))
            Assert.Equal(HttpStatusCode.NotFound, (await _server.SendAsync(HttpMethod.Get, path)).Code);
        Assert.Empty(await FillersAsync());
    }

    /// <summary>etcd carries out the writes that cross its quota, and answers them like those that it refuses.</summary>
    [Fact]
    public async Task Each_answer_says_truly_whether_the_object_was_created()
    {
        var answers = await FillAsync();

        Assert.Equal([201, 503], answers.Select(answer => answer.Code).Distinct().Order());
        Assert.Equal(answers.Where(answer => answer.Code == 201).Select(answer => answer.Name).Order(), (await FillersAsync()).Order());
    }

    /// <summary>The write epoch cannot be ended, so the request may still arrive.</summary>
    [Fact]
    public async Task A_deletion_without_an_answer_has_an_unknown_outcome()
    {
        var name = (await FillAsync()).First(answer => answer.Code == 201).Name;
        // A component's deletion names no author, so its first transaction is the one that deletes.
        var component = _server.ClientFor("system:kube-controller-manager", "system:masters");
        using var direct = _etcd.CreateClient();
        _gate.HoldAnswers();

        var deletion = component.DeleteAsync($"{Maps}/{name}", Cancel);
        await Testing.Eventually.TrueAsync(async () =>
            await direct.KeyValues.GetAsync($"/registry/configmaps/default/{name}", Cancel) is null
        );
        _gate.Reset();

        Assert.Equal(HttpStatusCode.GatewayTimeout, (await deletion).StatusCode);
    }

    /// <summary>Many write at once, each until it is refused.</summary>
    private async Task<List<(string Name, int Code)>> FillAsync()
    {
        var text = new string('x', 100_000);
        return [.. (await Task.WhenAll(Enumerable.Range(0, 32).Select(WriteAsync))).SelectMany(answers => answers)];

        async Task<List<(string Name, int Code)>> WriteAsync(int writer)
        {
            List<(string Name, int Code)> answers = [];
            while (answers is [] or [.., (_, 201)])
            {
                var name = $"filler-{writer}-{answers.Count}";
                var map = $$"""{"metadata": {"name": "{{name}}", "labels": {"filler": ""} }, "data": {"a": "{{text}}"} }""";
                answers.Add((name, (int)(await _server.SendAsync(HttpMethod.Post, Maps, map)).Code));
            }
            return answers;
        }
    }

    private async Task<IEnumerable<string>> FillersAsync()
    {
        var (_, list) = await _server.SendAsync(HttpMethod.Get, $"{Maps}?labelSelector=filler");
        return list["items"]!.AsArray().Select(map => map!.AsObject().Name);
    }
}
