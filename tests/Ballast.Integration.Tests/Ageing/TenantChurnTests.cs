using Ballast.Client;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Ageing;

/// <summary>Tenants come and go, each under a new name. A leak is what grows in every round: noise and warming up stop.</summary>
[Trait("Category", "Long")]
public sealed class TenantChurnTests(ITestOutputHelper output)
{
    private const int Tenants = 5;
    private const int MaxRounds = 10;

    /// <summary>The series of what is deleted stay for half a minute, and so does what controllers have discovered.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(35);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nothing_grows_from_round_to_round()
    {
        await using var cluster = await UpAsync();
        await ContainerCluster.LoadBusyboxAsync(cluster);
        using var api = ClientFactory.Create(cluster.Kubeconfig, "churn");
        var served = (await new AnyKind(api).StoredAsync()).Select(resource => resource.Resource.GroupVersion.WithKind(resource.Kind));
        Assert.Empty(served.Except(new Tenant("any", 1).Objects.Select(AnyKind.KindOf)));
        var daemons = Census.Daemons(cluster);

        List<Dictionary<string, int>> rounds = [];
        while (rounds.Count < 2 || (rounds.Count < MaxRounds && Growing(rounds).Any()))
        {
            var numbers = Enumerable.Range(rounds.Count * Tenants + 1, Tenants);
            await Task.WhenAll(numbers.Select(number => ComeAndGoAsync(cluster, api, new($"tenant-{number}", number))));
            await Task.Delay(Rest, Cancel);
            await cluster.KubectlAsync("delete", "--raw", "/api/v1/namespaces/default/events");
            rounds.Add(await Census.OfAsync(cluster));
            output.WriteLine($"{DateTime.UtcNow:T} round {rounds.Count}: {Growing(rounds).Count()} counts are left to watch");
            if (rounds.Count > 3)
                output.WriteLine(string.Join('\n', Growing(rounds)));
        }

        var gains = rounds[^1].Select(last => (Gain: last.Value - rounds[0].GetValueOrDefault(last.Key), last.Key));
        output.WriteLine($"The greatest gains since round 1:\n{string.Join('\n', gains.OrderDescending().Take(30))}");
        Assert.False(Growing(rounds).Any(), string.Join('\n', Growing(rounds)));
        Assert.Equal(daemons, Census.Daemons(cluster));
    }

    private static IEnumerable<string> Growing(List<Dictionary<string, int>> rounds) =>
        from what in rounds[^1].Keys
        let counts = rounds.Select(round => round.GetValueOrDefault(what)).ToList()
        where counts.Zip(counts.Skip(1)).All(pair => pair.Second - pair.First > Tenants / 2)
        select $"{string.Join(' ', counts)}\t{what}";

    private static Task<TestCluster> UpAsync() =>
        TestCluster.UpOnDiskAsync("--network", "namespaces", "--runtime", "containerd", "--control-planes", "1", "--workers", "1");

    private static async Task ComeAndGoAsync(TestCluster cluster, ApiClient api, Tenant tenant)
    {
        var kinds = new AnyKind(api);
        foreach (var document in tenant.Objects)
            await kinds.CreateAsync(document);
        await UseAsync(cluster, api, tenant.Name);
        // The namespace takes its content with it.
        var outside = tenant.Objects.Where(document => (string?)document["metadata"]!["namespace"] != tenant.Name).ToList();
        await TestCluster.EventuallyAsync(
            async () => !(await Task.WhenAll(outside.Select(kinds.DeleteAsync))).Contains(true),
            TimeSpan.FromMinutes(2),
            $"{tenant.Name} is gone"
        );
    }

    /// <summary>As a user, with a token, through watches and streams, and from inside a pod.</summary>
    private static async Task UseAsync(TestCluster cluster, ApiClient api, string name)
    {
        await KubectlAsync("wait", $"pod/{name}", "--for=condition=Ready", "--timeout=120s");
        await KubectlAsync("wait", $"job/{name}", "--for=condition=Complete", "--timeout=120s");
        await KubectlAsync("exec", name, "--", "nslookup", "-type=a", $"{name}.{name}.svc.cluster.local");
        await KubectlAsync("logs", name);
        await KubectlAsync("get", "configmaps", $"--as={name}", $"--as-group={name}");
        var authority = await File.ReadAllTextAsync($"{cluster.HostFolder("control-plane-1")}/etc/kubernetes/pki/ca.crt", Cancel);
        using var account = ClientFactory.Create($"{api.BaseUri}", authority, (await KubectlAsync("create", "token", name)).Trim(), name);
        (await account.GetRawAsync($"api/v1/namespaces/{name}/configmaps", Cancel)).Dispose();
        string[] abandoned =
        [
            $"api/v1/pods?watch=1&fieldSelector=spec.nodeName={name}&labelSelector={name}",
            $"apis/{name}.test/v1/namespaces/{name}/things?watch=1",
            $"api/v1/namespaces/{name}/pods/{name}/log?follow=true",
            $"openapi/v3/apis/{name}.test/v1",
            "api/v1/nodes/worker-1/proxy/stats/summary",
            "api/v1/nodes/worker-1/proxy/metrics",
            "metrics",
        ];
        foreach (var path in abandoned)
            (await api.GetRawAsync(path, Cancel)).Dispose();

        Task<string> KubectlAsync(params string[] arguments) => cluster.KubectlAsync(["-n", name, .. arguments]);
    }
}
