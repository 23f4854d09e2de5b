using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Ballast.Integration.Tests.Clusters;
using Ballast.Testing.S3;
using Microsoft.AspNetCore.Http;

namespace Ballast.Integration.Tests.Releases;

/// <summary>
/// What the control plane and the commands do through libraries that no other cluster test reaches. The cluster is on loopback, where
/// the test's servers are. See docs/decisions/0080-native-packages.md.
/// </summary>
[Trait("Category", "Long")]
public sealed class ControlPlaneLibraryTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private TestCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await TestCluster.UpAsync("--control-planes", "1", "--workers", "1");

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_backup_of_several_parts_goes_to_a_bucket_and_is_proven()
    {
        await using var s3 = await S3Server.StartAsync();
        foreach (var index in Enumerable.Range(0, 30))
        {
            var noise = Write("noise", Convert.ToBase64String(RandomNumberGenerator.GetBytes(700_000)));
            await _cluster.KubectlAsync("create", "configmap", $"noise-{index}", $"--from-file={noise}");
        }
        string[] where = ["--target", $"{s3.Bucket}", "--s3-credentials", s3.Credentials];
        var key = Write("key", Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));

        (await _cluster.BallastAsync(["etcd", "snapshot", "schedule", "0 0 1 1 *", .. where, "--key", key])).MustSucceed();

        await TestCluster.EventuallyAsync(
            async () => (await _cluster.BallastAsync("etcd", "snapshot", "list")).Output.Split(' ', '\n').Contains("proven"),
            Timeout,
            "a proven backup"
        );
    }

    [Fact]
    public async Task A_CronJob_runs_in_its_time_zone()
    {
        await _cluster.KubectlAsync("create", "cronjob", "zoned", "--image=x", "--schedule=0 0 1 1 *");
        const string Zoned = """{"spec": {"timeZone": "Asia/Kathmandu", "schedule": "* * * * *"}}""";

        await _cluster.KubectlAsync("patch", "cronjob", "zoned", "-p", Zoned);

        await TestCluster.EventuallyAsync(async () => await _cluster.KubectlAsync("get", "jobs", "-o", "name") != "", Timeout, "its Job");
    }

    [Fact]
    public async Task A_token_of_an_OpenID_provider_is_accepted()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=issuer", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
        var modulus = Base64Url.EncodeToString(key.ExportParameters(includePrivateParameters: false).Modulus);
        await using var issuer = await ScriptedServer.StartAsync(
            http =>
                http.Response.WriteAsync(
                    http.Request.Path == "/keys"
                        ? $$"""{"keys": [{"kty": "RSA", "e": "AQAB", "n": "{{modulus}}"}]}"""
                        : $$"""{"issuer": "https://{{http.Request.Host}}", "jwks_uri": "https://{{http.Request.Host}}/keys"}"""
                ),
            certificate
        );
        string[] flags =
        [
            $"issuer-url={issuer.Url}",
            "client-id=k8s",
            $"ca-file={Write("issuer.crt", certificate.ExportCertificatePem())}",
        ];
        string[] upgrade = ["upgrade", "apply", "--yes", .. flags.Select(flag => $"--extra-arg=kube-apiserver:oidc-{flag}")];
        (await _cluster.BallastAsync(Timeout, upgrade)).MustSucceed();
        var signed =
            $"{Encode("""{"alg": "RS256"}""")}.{Encode($$"""{"iss": "{{issuer.Url}}", "aud": "k8s", "sub": "jane", "exp": 4000000000}""")}";
        var signature = key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var review =
            $"apiVersion: authentication.k8s.io/v1\nkind: TokenReview\nspec: {{token: {signed}.{Base64Url.EncodeToString(signature)}}}";

        await TestCluster.EventuallyAsync(
            async () => await _cluster.KubectlWithAsync(review, "create", "-f", "-", "-o", "jsonpath={..username}") == $"{issuer.Url}#jane",
            Timeout,
            "the token names its user"
        );

        static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
    }

    [Fact]
    public async Task A_command_logs_in_through_the_exec_plugin_of_a_kubeconfig()
    {
        await _cluster.KubectlAsync(
            "create",
            "clusterrolebinding",
            "plugin",
            "--clusterrole=cluster-admin",
            "--serviceaccount=default:default"
        );
        var token = (await _cluster.KubectlAsync("create", "token", "default")).Trim();
        const string Version = "client.authentication.k8s.io/v1";
        var answer = Write("answer", $$"""{"apiVersion": "{{Version}}", "kind": "ExecCredential", "status": {"token": "{{token}}"} }""");
        var server = await _cluster.KubectlAsync("config", "view", "--raw", "-o", "jsonpath={.clusters[0].cluster}");
        var kubeconfig = Write(
            "plugin.conf",
            $$"""
            clusters: [{name: c, cluster: {{server}} }]
            users: [{name: u, user: {exec: {apiVersion: {{Version}}, command: cat, args: [{{answer}}], interactiveMode: Never} } }]
            contexts: [{name: x, context: {cluster: c, user: u} }]
            current-context: x
            """
        );

        var doctor = await Shell.RunAsync(TestCluster.Program, ["doctor", "--kubeconfig", kubeconfig]);

        Assert.True(doctor.Output.Contains("control-plane-1", StringComparison.Ordinal), doctor.Output + doctor.Error);
    }

    [Theory]
    [InlineData("etcd defrag")]
    [InlineData("status")]
    public async Task A_terminal_gets_colours(string command)
    {
        var line = $"env -u CI -u NO_COLOR TERM=xterm {TestCluster.Program} {command} {string.Join(' ', _cluster.Selection)}";

        var shown = await Shell.RunAsync("script", ["--quiet", "--return", "--command", line, "/dev/null"]);

        Assert.Contains("\e[", shown.MustSucceed().Output, StringComparison.Ordinal);
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_cluster.DataDirectory, name);
        File.WriteAllText(path, text);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return path;
    }
}
