using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;
using Ballast.Testing;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.ControllerManager.Tests;

/// <summary>Against a real API server, whose audit log shows what the controller manager has asked.</summary>
public sealed class StandbyTests : IDisposable
{
    private const string Deployments = "/apis/apps/v1/deployments";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("ballast-standby-");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Log => Path.Combine(_folder.FullName, "audit.log");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_standby_only_reads_and_as_leader_catches_up_without_a_list()
    {
        var policy = Path.Combine(_folder.FullName, "policy.yaml");
        await File.WriteAllTextAsync(policy, "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}", Cancel);
        await using var etcd = await EtcdCluster.StartAsync();
        await using var server = await TestApiServer.StartAsync(etcd, o => o with { Audit = new() { PolicyFile = policy, LogPath = Log } });
        using var client = ClientFactory.Create(server.KubeconfigPath, "test");
        var ns = await server.NamespaceAsync();
        await CreateAsync("kept");
        await CreateAsync("deleted");
        var gates = FeatureGates.DefaultsOf(KubernetesVersion.Latest);
        var context = new ComponentContext(NullLoggerFactory.Instance, TimeProvider.System);
        // The garbage collector has lists of its own.
        var controllers = KnownControllers.Select(["*", "-garbagecollector"], gates);
        var set = new ControllerSet(controllers, new() { Gates = gates }, server.KubeconfigPath, context) { IsScraped = false };

        await WhileAsync(set.StandByAsync, () =>
            Task.FromResult(Requests().Any(r => r.Verb == "watch" && r.Uri.StartsWith(Deployments, StringComparison.Ordinal)))
        );
        Assert.All(Requests(), request => Assert.Matches("^(list|watch)$", request.Verb));
        await client.Resources<V1Deployment>().DeleteAsync(ns, "deleted", null, Cancel);
        await CreateAsync("later");
        await WhileAsync(set.RunAsync, async () => (await OwnersAsync()).Count >= 2);

        Assert.Equal(["kept", "later"], await OwnersAsync());
        Assert.Single(Requests(), request => request.Uri == Deployments);

        Task CreateAsync(string name)
        {
            var deployment = Make.Deployment(name, 0);
            deployment.Metadata.NamespaceProperty = ns;
            return client.Resources<V1Deployment>().CreateAsync(deployment, Cancel);
        }

        async Task<List<string>> OwnersAsync() =>
            [
                .. (await client.Resources<V1ReplicaSet>().ListAsync(new(ns), Cancel))
                    .Items.Select(made => made.OwnerReferences()[0].Name)
                    .Order(),
            ];
    }

    private static async Task WhileAsync(Func<CancellationToken, Task> run, Func<Task<bool>> isDone)
    {
        using var stop = new CancellationTokenSource();
        var running = run(stop.Token);
        try
        {
            await Eventually.TrueAsync(isDone, "its work");
        }
        finally
        {
            await stop.CancelAsync();
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private List<(string Verb, string Uri)> Requests() =>
        [
            .. from line in File.ReadAllText(Log).Split('\n').SkipLast(1)
            let audit = JsonNode.Parse(line)!
            where
                (string?)audit["stage"] == "RequestReceived"
                && $"{audit["userAgent"]}".StartsWith("kube-controller-manager", StringComparison.Ordinal)
            select ($"{audit["verb"]}", $"{audit["requestURI"]}"),
        ];
}
