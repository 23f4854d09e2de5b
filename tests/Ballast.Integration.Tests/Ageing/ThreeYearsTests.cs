using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Yaml;
using Ballast.Backups;
using Ballast.Backups.Restore;
using Ballast.Client;
using Ballast.ComponentBase.Linux;
using Ballast.Integration.Tests.Clusters;
using Ballast.Testing.Files;

namespace Ballast.Integration.Tests.Ageing;

/// <summary>The clock jumps, the hosts' timers fire, and an operator upgrades its CRD. Nobody else steps in.</summary>
[Trait("Category", "Long")]
public sealed class ThreeYearsTests : IAsyncDisposable
{
    private const long Revision = 1L << 32;

    /// <summary>A kubelet may wait until 36 days are left of its year. After a longer jump it would have had no chance.</summary>
    private static readonly TimeSpan Month = TimeSpan.FromDays(30.5);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly ShiftedClock _clock;
    private readonly TestCluster _cluster;

    public ThreeYearsTests()
    {
        _cluster = TestCluster.In(DataFolder.Create("ballast-it-").FullName, $"t{Random.Shared.Next(10000):0000}");
        _clock = new(_cluster.DataDirectory);
        _cluster.Environment = _clock.Environment;
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_cluster_works_like_a_new_one()
    {
        await _clock.BuildAsync();
        await _cluster.StartAsync("--runtime", "hollow", "--network", "namespaces", "--encrypt-secrets");
        await StartBelowAsync(Revision);
        AtomicFile.Write(PathOf("key"), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)), AtomicFile.Secret);
        await BallastAsync(
            "etcd",
            "snapshot",
            "schedule",
            "0 0 1 */6 *",
            "--keep",
            "2",
            "--target",
            PathOf("backups"),
            "--key",
            PathOf("key")
        );

        for (var month = 0; month < 36; month++)
        {
            if (month % 9 == 0)
                await UpgradeOperatorAsync(1 + month / 9);
            _clock.Advance(Month);
            await FireTimersAsync();
            await UntilRenewedAsync();
            TestContext.Current.TestOutputHelper!.WriteLine($"{DateTime.UtcNow:T} it is {_clock.Now:yyyy-MM-dd}");
        }

        await UntilAsync(() => BallastAsync("status"), "status is clean");
        Assert.InRange(await RevisionAsync(), Revision, long.MaxValue);
        await TestCluster.EventuallyAsync(HasProvenBackupAsync, Timeout, "a recent backup is proven, and the old ones are pruned");
        await BallastAsync("etcd", "snapshot", "export", PathOf("last.db"));
        await BallastAsync("etcd", "snapshot", "restore", PathOf("last.db"), "--yes");
        using (var api = Connect())
            Assert.Equal(4, (await api.GetAsync<JsonObject>("apis/example.com/v4/things", Cancel))["items"]!.AsArray().Count);
        await UntilAsync(() => BallastAsync("status"), "the restored cluster has all its leaders");
        Assert.Contains("1 passed", await BallastAsync("drill", "control-plane-lost"), StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    /// <summary>By a restore, which adds its margin to the snapshot's revision.</summary>
    private async Task StartBelowAsync(long revision)
    {
        await BallastAsync("etcd", "snapshot", "save", PathOf("new.db"));
        await using (
            var scratch = await ScratchEtcd.FromSnapshotAsync(PathOf("new.db"), _cluster.DataDirectory, TimeProvider.System, Cancel)
        )
        {
            await RevisionRaise.RunAsync(scratch, revision - RevisionRaise.Margin - 500, Cancel);
            await using var file = File.Create(PathOf("old.db"));
            await scratch.Client.Maintenance.SnapshotAsync(scratch.Endpoint, file, Cancel);
        }
        await BallastAsync("etcd", "snapshot", "restore", PathOf("old.db"), "--yes");
        Assert.InRange(await RevisionAsync(), revision - 500, revision - 1);
    }

    /// <summary>Each release stops serving the last version, drops its field, and gives a new one a default.</summary>
    private async Task UpgradeOperatorAsync(int release)
    {
        var schema = $$"""{openAPIV3Schema: {type: object, properties: {size{{release}}: {type: integer, default: 1} } } }""";
        var versions = Enumerable
            .Range(1, release)
            .Select(v => $"{{name: v{v}, served: {v == release}, storage: {v == release}, schema: {schema}}}");
        var objects = $$"""
            - apiVersion: apiextensions.k8s.io/v1
              kind: CustomResourceDefinition
              metadata: {name: things.example.com}
              spec: {group: example.com, scope: Cluster, names: {plural: things, kind: Thing}, versions: [{{string.Join(", ", versions)}}]}
            - {apiVersion: example.com/v{{release}}, kind: Thing, metadata: {name: of-{{release}} } }
            """;
        using var api = Connect();
        foreach (var document in YamlBody.Parse(objects).Value!.AsArray())
            await new AnyKind(api).ApplyAsync(document!.AsObject());
    }

    /// <summary>They count seconds, which a jump does not add to.</summary>
    private Task FireTimersAsync() =>
        Task.WhenAll(
            Directory
                .GetDirectories(_cluster.HostsFolder)
                .Where(host => File.Exists($"{host}/etc/kubernetes/pki/ca.key"))
                .Select(async host =>
                    (
                        await Shell.RunAsync(
                            TestCluster.Program,
                            ["certs", "renew", "all", "--due", "--root-dir", host],
                            _clock.Environment
                        )
                    ).MustSucceed()
                )
        );

    /// <summary>In a real month, components have the time to ask for certificates, and to read those that were renewed for them.</summary>
    private async Task UntilRenewedAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(4), Cancel);
        await UntilAsync(
            async () =>
            {
                var due = (await _cluster.StatusAsync())["certificates"]!
                    .AsArray()
                    .Where(c => (DateTimeOffset)c!["notAfter"]! < _clock.Now.AddDays(36))
                    .ToList();
                if (due.Count > 0)
                    throw new InvalidOperationException(string.Join('\n', due.Select(certificate => certificate!.ToJsonString())));
            },
            $"all certificates are renewed on {_clock.Now:u}"
        );
    }

    /// <summary>The change log may have asked for backups between the two that are kept.</summary>
    private async Task<bool> HasProvenBackupAsync() =>
        JsonNode.Parse(await BallastAsync("etcd", "snapshot", "list", "-o", "json"))!.AsArray() is [{ } oldest, .., { } newest]
        && (DateTimeOffset)oldest["time"]! > _clock.Now - 12 * Month
        && (string?)newest["verdict"] == "proven"
        && (DateTimeOffset)newest["time"]! > _clock.Now - 6 * Month;

    /// <summary>With the file that <c>ballast kubeconfig</c> named on the first day. This process has the real clock.</summary>
    private ApiClient Connect()
    {
        var admin = new KubeconfigFile(_cluster.Kubeconfig).Current;
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            VerificationTime = _clock.Now.LocalDateTime,
        };
        trust.CustomTrustStore.AddRange(admin.Config.SslCaCerts);
        var sockets = new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = { CertificateChainPolicy = trust, ClientCertificates = [admin.ClientCertificate!] },
        };
        return ClientFactory.Create(new Uri(admin.Config.Host), sockets, "operator");
    }

    private static Task UntilAsync(Func<Task> succeeds, string what) =>
        TestCluster.EventuallyAsync(
            async () =>
            {
                await succeeds();
                return true;
            },
            Timeout,
            what
        );

    private async Task<long> RevisionAsync() => (long)(await _cluster.StatusAsync())["etcd"]![0]!["revision"]!;

    private async Task<string> BallastAsync(params string[] arguments) =>
        (await _cluster.BallastAsync(2 * Timeout, arguments)).MustSucceed().Output;

    private string PathOf(string name) => Path.Combine(_cluster.DataDirectory, name);
}
