using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Ballast.Client;
using Ballast.Kubelet.Certificates;
using Ballast.Testing;
using Ballast.Testing.Api;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Kubelet.Tests.Certificates;

public sealed class ClientCertificateRotationTests : IAsyncDisposable
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly TempFolder _folder = new();
    private readonly SteppedClock _time = new(Start);
    private readonly WrongClock _nodesClock;
    private readonly InMemoryApiServer _api = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly ApiClient _client;
    private readonly ClientCertificateStore _store;
    private readonly X509Certificate2 _ca;
    private Task _running = Task.CompletedTask;

    public ClientCertificateRotationTests()
    {
        (_client, _nodesClock) = (_api.CreateClient(), new(_time));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=kubernetes", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        _ca = request.CreateSelfSigned(Start.AddDays(-1), Start.AddDays(3650));
        _store = new(_folder["kubelet.conf"], _folder["kubelet"], _time);
        WriteKubeconfig();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ContinueWith(_ => { }, TaskScheduler.Default);
        _client.Dispose();
        _ca.Dispose();
        _stop.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Nothing_is_asked_for_before_70_percent_of_the_lifetime_and_something_by_90()
    {
        Run();
        await AdvanceUntilAsync(() => Task.FromResult(_time.GetUtcNow() >= Start.AddDays(250)), TimeSpan.FromDays(250));
        Assert.Empty(await RequestsAsync());
        await AdvanceUntilAsync(async () => (await RequestsAsync()).Count == 1, TimeSpan.FromDays(365 * 0.9 - 250 + 1));
        var csr = (await RequestsAsync())[0];
        Assert.Equal("kubernetes.io/kube-apiserver-client-kubelet", csr.Spec.SignerName);
        Assert.Equal(["digital signature", "client auth"], csr.Spec.Usages);
        Assert.Equal("O=system:nodes, CN=system:node:worker-1", RequestOf(csr).SubjectName.Name);
    }

    [Fact]
    public async Task The_certificate_that_was_signed_is_used_from_then_on_and_rotated_in_its_turn()
    {
        Run();
        for (var round = 1; round <= 3; round++)
        {
            using var before = _store.Current()!;
            await AdvanceUntilAsync(
                async () => await SignAsync() || _store.Current()!.Thumbprint != before.Thumbprint,
                TimeSpan.FromDays(365)
            );
            await AdvanceUntilAsync(() => Task.FromResult(_store.Current()!.Thumbprint != before.Thumbprint), TimeSpan.FromDays(1));
            using var after = _store.Current()!;
            Assert.True(before.NotAfter.ToUniversalTime() > _time.GetUtcNow().UtcDateTime, "it was rotated before it ended");
            Assert.True(after.NotAfter > before.NotAfter);
        }
        var link = new FileInfo(_folder["kubelet/pki/kubelet-client-current.pem"]);
        Assert.StartsWith("kubelet-client-", link.LinkTarget, StringComparison.Ordinal);
        Assert.Equal(
            UnixFileMode.UserRead | UnixFileMode.UserWrite,
            File.GetUnixFileMode(Path.Combine(link.DirectoryName!, link.LinkTarget!))
        );
        using var usable = X509Certificate2.CreateFromPemFile(link.FullName);
        Assert.True(usable.HasPrivateKey);
        Assert.Contains(
            $"client-certificate: {link.FullName}\n",
            await File.ReadAllTextAsync(_folder["kubelet.conf"], TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_certificate_for_150_seconds_is_rotated_before_it_ends()
    {
        var lifetime = TimeSpan.FromSeconds(150);
        Run();
        await AdvanceUntilAsync(() => SignAsync(lifetime), TimeSpan.FromDays(365));

        for (var round = 0; round < 3; round++)
            await AdvanceUntilAsync(() => SignAsync(lifetime), lifetime);

        using var current = _store.Current()!;
        Assert.True(current.NotAfter > _time.GetUtcNow());
    }

    [Fact]
    public async Task After_all_clocks_were_ahead_it_goes_back_to_the_certificate_that_is_valid()
    {
        var first = Thumbprint();
        _nodesClock.Ahead = TimeSpan.FromDays(340);
        Run();
        await AdvanceUntilAsync(async () => !await SignAsync(daysAhead: 340) && Thumbprint() != first, TimeSpan.FromHours(1));

        _nodesClock.Ahead = TimeSpan.Zero;

        await AdvanceUntilAsync(() => Task.FromResult(Thumbprint() == first), TimeSpan.FromHours(1));
    }

    [Fact]
    public async Task One_from_a_signer_whose_clock_is_ahead_is_not_used_and_another_is_asked_for()
    {
        var first = Thumbprint();
        Run();
        await AdvanceUntilAsync(() => SignAsync(daysAhead: 250), TimeSpan.FromDays(365));
        await AdvanceUntilAsync(async () => (await RequestsAsync()).Count == 2, TimeSpan.FromHours(1));
        Assert.Equal(first, Thumbprint());

        await AdvanceUntilAsync(async () => !await SignAsync() && Thumbprint() != first, TimeSpan.FromHours(1));
    }

    [Fact]
    public async Task A_node_whose_clock_is_an_hour_behind_asks_once_and_changes_over_in_time()
    {
        var first = Thumbprint();
        _nodesClock.Ahead = TimeSpan.FromHours(-1);
        _time.Advance(TimeSpan.FromDays(340));
        Run();

        await AdvanceUntilAsync(async () => !await SignAsync() && Thumbprint() != first, TimeSpan.FromHours(3));

        Assert.Single(await RequestsAsync());
    }

    [Fact]
    public async Task A_refused_request_is_followed_by_another()
    {
        Run();
        await AdvanceUntilAsync(async () => (await RequestsAsync()).Count == 1, TimeSpan.FromDays(365));
        var csr = (await RequestsAsync())[0];
        csr.Status = new()
        {
            Conditions =
            [
                new()
                {
                    Type = "Denied",
                    Status = "True",
                    Reason = "No",
                    Message = "not now",
                },
            ],
        };
        await _client.Resources<V1CertificateSigningRequest>().UpdateAsync(csr, "status", TestContext.Current.CancellationToken);
        await AdvanceUntilAsync(async () => (await RequestsAsync()).Count == 2, TimeSpan.FromHours(2));
    }

    [Fact]
    public async Task A_bootstrap_token_gets_the_first_certificate_and_a_kubeconfig_that_can_be_rotated()
    {
        var (cluster, path) = (TlsBootstrap.ClusterOf(_folder["kubelet.conf"]), _folder["new/kubelet.conf"]);
        _running = new TlsBootstrap(_client, cluster, path, _folder["kubelet"], "worker-2", _time, NullLogger.Instance).RunAsync(
            _stop.Token
        );

        await SignUntilAsync(() => _running.IsCompletedSuccessfully);

        using var first = new ClientCertificateStore(path, _folder["kubelet"], _time).Current()!;
        Assert.Equal("system:node:worker-2", first.GetNameInfo(X509NameType.SimpleName, forIssuer: false));
        Assert.Equal(
            ("https://127.0.0.1:1", _ca.Thumbprint),
            (KubeconfigReader.Load(path).Host, KubeconfigReader.Load(path).SslCaCerts[0].Thumbprint)
        );
    }

    [Fact]
    public async Task A_serving_certificate_is_asked_for_at_once_and_again_for_a_new_address()
    {
        var store = new ServingCertificateStore(_folder["kubelet"], NullLogger.Instance);
        string[] names = ["worker-1", "10.0.0.1"];
        _running = new ServingCertificateRotation(_client, store, "worker-1", () => names, _time, NullLogger.Instance).RunAsync(
            _stop.Token
        );
        await SignUntilAsync(() => store.Active is not null);

        names = [.. names, "192.0.2.1"];
        await SignUntilAsync(() => store.Active!.MatchesHostname("192.0.2.1"));

        Assert.Equal(
            ["kubernetes.io/kubelet-serving", "kubernetes.io/kubelet-serving"],
            (await RequestsAsync()).Select(r => r.Spec.SignerName)
        );
        Assert.Equal(store.Active!.Thumbprint, new ServingCertificateStore(_folder["kubelet"], NullLogger.Instance).Active!.Thumbprint);
    }

    private Task SignUntilAsync(Func<bool> isDone) =>
        Eventually.TrueAsync(
            async () =>
            {
                await SignAsync();
                _time.Advance(TimeSpan.FromSeconds(5));
                return isDone();
            },
            "the certificate"
        );

    private string Thumbprint()
    {
        using var current = _store.Current()!;
        return current.Thumbprint;
    }

    private void Run() =>
        _running = new ClientCertificateRotation(
            _client,
            _store,
            _nodesClock,
            new Random(1),
            NullLogger<ClientCertificateRotation>.Instance
        ).RunAsync(_stop.Token);

    private async Task<IList<V1CertificateSigningRequest>> RequestsAsync() =>
        (
            await _client.Resources<V1CertificateSigningRequest>().ListAsync(new ListScope(), TestContext.Current.CancellationToken)
        ).Items.ToList();

    private async Task<bool> SignAsync(TimeSpan? lifetime = null, int daysAhead = 0)
    {
        if ((await RequestsAsync()).FirstOrDefault(r => r.Status?.Certificate is null) is not { } csr)
            return false;
        var now = _time.GetUtcNow().AddDays(daysAhead);
        using var signed = RequestOf(csr).Create(_ca, now.AddMinutes(-5), now + (lifetime ?? TimeSpan.FromDays(365)), [1, 2, 3, 4]);
        csr.Status = new() { Certificate = Encoding.ASCII.GetBytes(signed.ExportCertificatePem() + "\n") };
        await _client.Resources<V1CertificateSigningRequest>().UpdateAsync(csr, "status", TestContext.Current.CancellationToken);
        return true;
    }

    private static CertificateRequest RequestOf(V1CertificateSigningRequest csr) =>
        CertificateRequest.LoadSigningRequestPem(
            Encoding.ASCII.GetString(csr.Spec.Request),
            HashAlgorithmName.SHA256,
            CertificateRequestLoadOptions.UnsafeLoadCertificateExtensions
        );

    /// <summary>Fails where the clock has to move further than <paramref name="most"/>.</summary>
    private async Task AdvanceUntilAsync(Func<Task<bool>> isSo, TimeSpan most)
    {
        var until = _time.GetUtcNow() + most;
        while (await _time.AsleepAsync() is var sleep && !await isSo())
        {
            Assert.True(_time.GetUtcNow() < until, $"not within {most}");
            // Its looks at the certificate are too many to step through.
            _time.Advance(sleep >= TimeSpan.FromSeconds(10) ? most / 100 : sleep);
        }
    }

    private void WriteKubeconfig()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("O=system:nodes, CN=system:node:worker-1", key, HashAlgorithmName.SHA256).Create(
            _ca,
            Start,
            Start.AddDays(365),
            [1]
        );
        File.WriteAllText(
            _folder["kubelet.conf"],
            $$"""
            apiVersion: v1
            kind: Config
            current-context: test
            contexts:
            - name: test
              context: { cluster: test, user: test }
            clusters:
            - name: test
              cluster:
                server: https://127.0.0.1:1
                certificate-authority-data: {{Base64(_ca.ExportCertificatePem())}}
            users:
            - name: test
              user:
                client-certificate-data: {{Base64(certificate.ExportCertificatePem())}}
                client-key-data: {{Base64(key.ExportECPrivateKeyPem())}}

            """
        );
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.ASCII.GetBytes(text));
}
