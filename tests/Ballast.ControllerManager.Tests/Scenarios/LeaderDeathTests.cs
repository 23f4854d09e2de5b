using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ComponentBase.Flags;
using Ballast.ControllerManager.CertificateSigning;
using Ballast.ControllerManager.Options;
using Ballast.ControllerManager.ServiceAccountTokens;
using Ballast.Testing;
using Ballast.Testing.Api;
using Ballast.Testing.Scenarios;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.Scenarios;

/// <summary>
/// Each scenario runs once undisturbed. Then it runs again for every write of its controllers: the leader dies at that write and a new
/// one takes over. The outcome must be the same, and no more objects may have been created on the way.
/// </summary>
public sealed class LeaderDeathTests : IDisposable
{
    private static readonly IReadOnlyDictionary<string, JsonNode> Scenarios = ScenarioFiles.Beside<LeaderDeathTests>();

    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-scenario-").FullName;
    private readonly ControllerManagerOptions _options;

    public LeaderDeathTests()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var ca = new SigningFiles(Path.Combine(_folder, "ca.crt"), Path.Combine(_folder, "ca.key"));
        File.WriteAllText(ca.CertificateFile, Requests.SelfSigned(key, isAuthority: true, TimeSpan.FromDays(36500)));
        File.WriteAllText(ca.KeyFile, key.ExportPkcs8PrivateKeyPem());
        _options = new()
        {
            Gates = Cluster.AllGates,
            RootCertificates = "the CA",
            Signing = SigningOptions.With(ca),
            Tokens = new() { Signer = TokenSigner.FromPem(key.ExportPkcs8PrivateKeyPem()), CleanUpPeriod = TimeSpan.FromDays(1) },
            PodRanges = new([IPNetwork.Parse("10.1.0.0/22")], [], 24, 64),
        };
    }

    public static TheoryData<string> Names => [.. Scenarios.Where(s => s.Value["once"] is null).Select(s => s.Key)];

    /// <summary>Details of a decision, which a leader's death adds nothing to.</summary>
    public static TheoryData<string> PlayedOnce => [.. Scenarios.Where(s => s.Value["once"] is not null).Select(s => s.Key)];

    [Theory]
    [MemberData(nameof(PlayedOnce))]
    public Task An_undisturbed_leader_decides_as_upstream(string name) => RunAsync(Scenarios[name], int.MaxValue);

    [Theory]
    [MemberData(nameof(Names))]
    public async Task The_outcome_is_the_same_wherever_the_leader_dies(string name)
    {
        var (undisturbed, _) = await RunAsync(Scenarios[name], int.MaxValue);
        for (var (write, hasDied) = (1, true); hasDied; write++)
        {
            TestContext.Current.TestOutputHelper!.WriteLine($"The leader dies at write {write}.");
            (var created, hasDied) = await RunAsync(Scenarios[name], write);
            Assert.Equal(undisturbed, created);
        }
    }

    [Fact]
    public void Every_controller_has_a_scenario() =>
        Assert.Empty(
            KnownControllers
                .All.Except(KnownControllers.Select([.. Scenarios.Values.SelectMany(s => Texts(s["controllers"]))], Cluster.AllGates))
                .Select(d => d.Name)
        );

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task<(string Created, bool HasDied)> RunAsync(JsonNode scenario, int diesAtWrite)
    {
        var time = new FakeTimeProvider(new DateTimeOffset(2099, 12, 31, 23, 55, 0, TimeSpan.Zero));
        Assert.True(GoDuration.TryParse((string?)scenario["tick"] ?? "10ms", out var tick));
        await using var cluster = await NewClusterAsync(scenario, time);
        var (controllers, leaders) = (Texts(scenario["controllers"]), new List<Leader>());
        var ns = (string?)scenario["namespace"] ?? "default";
        var others = new ScenarioPlayer(cluster.Client, ns);
        var player = new ScenarioPlayer(cluster.Client, ns) { Meanwhile = TickAsync };
        player.Variables["CSR"] = Convert.ToBase64String(Requests.KubeletClient("a", "a").Spec.Request);
        await player.PlayAsync(scenario["given"]);
        await new ScenarioPlayer(cluster.Client, "kube-node-lease").PlayAsync(scenario["nodeLeases"]);
        leaders.Add(new(cluster, controllers, diesAtWrite));
        try
        {
            await player.PlayAsync(scenario["steps"]);
            await player.PlayAsync(scenario["outcome"]);
            // A successor that finds the work done gets its chance to spoil it.
            for (var (round, seen) = (0, -1); leaders[^1].IsDead || (round < 10 && seen != leaders[^1].Requests); round++)
            {
                seen = leaders[^1].IsDead ? -1 : leaders[^1].Requests;
                await TickAsync();
            }
            await player.PlayAsync(scenario["outcome"]);
            if (diesAtWrite == int.MaxValue)
                await ReportsAsync(scenario, cluster, leaders[0], TickAsync);
        }
        finally
        {
            foreach (var leader in leaders)
                await leader.DisposeAsync();
        }
        return (string.Join(' ', leaders.SelectMany(l => l.Created).Order(StringComparer.Ordinal)), leaders.Count > 1);

        async Task TickAsync()
        {
            if (leaders is [{ IsDead: true } dead])
            {
                await dead.StopAsync();
                leaders.Add(new(cluster, controllers));
            }
            await leaders[^1].Synced;
            time.Advance(tick);
            others.Variables["NOW"] = KubernetesTime.Format(time.GetUtcNow());
            await others.PlayAsync(scenario["everyTick"]);
            await Task.Delay(5, Cluster.Cancel);
        }
    }

    private async Task<Cluster> NewClusterAsync(JsonNode scenario, TimeProvider time)
    {
        var cluster = new Cluster(time, _options with { DisableForceDetachOnTimeout = scenario["disableForceDetach"] is not null });
        foreach (var kind in ApiKinds.Optional)
            cluster.Server.Serve(kind.Resource, kind.Kind, kind.IsNamespaced);
        cluster.Server.Intercept = (request, _) =>
            Task.FromResult(
                request.RequestUri!.Segments[^1] == "subjectaccessreviews"
                    ? new HttpResponseMessage
                    {
                        RequestMessage = request,
                        Content = new StringContent("""{"spec": {}, "status": {"allowed": true}}"""),
                    }
                    : null
            );
        if (scenario["runPods"] is not null)
            await cluster.RunPodsAsync();
        return cluster;
    }

    /// <summary>Events and metrics die with a leader, so only an undisturbed one must have them all.</summary>
    private static async Task ReportsAsync(JsonNode scenario, Cluster cluster, Leader leader, Func<Task> tick)
    {
        foreach (var line in Texts(scenario["reports"]))
        {
            if (line.Split(' ')[0] is "Normal" or "Warning")
                await cluster.Events.UntilAsync($"{line}*", meanwhile: tick);
            else
                await Eventually.TrueAsync(() => HasMetricAsync(line), line);
        }

        async Task<bool> HasMetricAsync(string line)
        {
            await tick();
            return (await leader.ScrapeAsync()).Split('\n').Contains(line);
        }
    }

    private static string[] Texts(JsonNode? list) => [.. list?.AsArray().Select(text => (string)text!) ?? []];
}
