using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using Ballast.Admin;
using Ballast.Apply.Support;
using Ballast.ComponentBase.Linux;

namespace Ballast.Apply.Tests.Support;

public sealed class SupportBundleTests : IDisposable
{
    private const int Limit = 1 << 20;
    private const string StaticUid = "0123456789abcdef0123456789abcdef";
    private const string Log = $"var/log/pods/kube-system_kube-apiserver-cp_{StaticUid}/kube-apiserver/0.log";

    private readonly string _root = Directory.CreateTempSubdirectory("ballast support '").FullName;
    private readonly SupportBundle _bundle = new(Limit, new Substeps(Assert.Fail), TimeProvider.System);

    private SupportHost Host => SupportHost.Here("cp", new(_root), "true");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Nothing_that_is_planted_gets_in()
    {
        using var key = RSA.Create(2048);
        Write("registry-password", "\uFEFFplanted in a file\r\n");
        Write("s3", "AWS_SECRET_ACCESS_KEY=planted-s3\n");
        _bundle.AddClusterFile(
            Write(
                "cluster.yaml",
                """
                name: kept-name # root's login is planted
                registries: {r.example.com: {passwordFile: registry-password, mirrors: ["https://ci:planted@kept.example.com"]}}
                backups: {s3CredentialsFile: s3}
                monitoring: {alerts: {webhook: "https://hooks.example.com/planted"}}
                charts: [{name: db, values: {anything: [planted], adminPassword: planted-chart}}]
                ---
                kind: ClusterConfiguration
                apiServer: {extraEnvs: [{name: ANY, value: planted}], extraArgs: [{name: oidc-client-secret, value: planted-flag}]}
                """
            )
        );
        foreach (
            var file in new[]
            {
                "etc/kubernetes/pki/ca.key",
                "etc/kubernetes/admin.conf",
                "etc/kubernetes/manifests/own.yaml",
                "var/lib/kubelet/config.json",
                "var/log/pods/shop_web_1/web/0.log",
            }
        )
            Write(file, "data: planted");
        Write(
            "etc/kubernetes/manifests/etcd.yaml",
            "spec: {containers: [{command: [--name=kept-flag], env: [{name: X, value: planted}]}]}"
        );
        Write("etc/kubernetes/manifests/kube-proxy.yaml", "env: [planted");
        Write(
            Log,
            $$$"""
            kept-line
            {{{key.ExportRSAPrivateKeyPem()}}}
            E refused eyJhbGciOi.planted.c2ln and abcdef.planted012345678
            Authorization: Basic planted
            Bearer planted, password="two planted words" {\"token\":\"so planted\"} --certificate-key planted
            proxy http://me:pl@planted@proxy:3128 https://s3/x?X-Amz-Signature=planted {"auth":"planted"}
            {"kind":"Secret","data":{"a":"}","anything":"planted"}}
            Authorization: Token planted http://u:planted/3@proxy --oidc-client-secret planted DB_PASS=planted SECRET_KEY_BASE=planted
            {"name":"DB_PASSWORD","value":"planted"} EnvVar{Name:DB_PASSWORD,Value:planted,} exec?command=planted
            {"kind":"Event","auditID":"1","requestURI":"planted"}
            OCI runtime create failed: error during container init: invalid environment variable: contains null(\x00): "A=planted\x00"
            error="OCI runtime create failed: unable to start container process: exec: \"db -p planted\": stat db -p planted: no such file"
            OCI runtime create failed: value can't contain null: "A=planted"
            failed to prepare subPath for volumeMount "a" of container "a": subPath "../planted" leads out of its volume
            quoted: planted in a file, planted-s3, planted-chart, https://hooks.example.com/planted
            """
        );

        foreach (var pod in (string[])[$"a_{Guid.NewGuid()}", $"backup-cp_{StaticUid}"])
            Write($"var/log/pods/kube-system_kube-apiserver-{pod}/kube-apiserver/0.log", "planted");

        var all = string.Join('\n', (await GatherAsync(Host)).Values);

        Assert.DoesNotContain("planted", all, StringComparison.Ordinal);
        Assert.Contains("can't contain null", all, StringComparison.Ordinal);
        Assert.All(key.ExportRSAPrivateKeyPem().Split('\n'), line => Assert.DoesNotContain(line, all, StringComparison.Ordinal));
        Assert.Matches("(?s)kept-name.*kept.example.com.*kept-line.*kept-flag", all);
    }

    [Theory]
    [InlineData("--enable-bootstrap-token-auth=true --tls-private-key-file=/etc/kubernetes/pki/apiserver.key")]
    [InlineData(
        "container 3f2a1b4c5d6e7f8091a2b3c4d5e6f7083f2a1b4c5d6e7f8091a2b3c4d5e6f708 at ValidatingAdmissionPolicyStatusControllerWorker"
    )]
    [InlineData("secret \"tls\" not found")]
    [InlineData("--use-service-account-credentials=true")]
    public void What_explains_a_failure_stays(string line) => Assert.Equal(line, new Redactor().Text(line));

    [Fact]
    public async Task A_rotated_log_keeps_its_end_and_a_host_that_is_lost_is_named()
    {
        Write(Log, "");
        Write($"{Log}.20270101-070119", string.Concat(Enumerable.Range(0, 200_000).Select(i => $"line {i} token=a\n")));

        var files = await GatherAsync(Host, Host with { Name = "gone", RunAsync = (_, _) => throw new IOException("no route") });

        Assert.InRange(files.Values.Sum(text => text.Length), Limit / 16, Limit);
        Assert.EndsWith("line 199999 token=REDACTED\n", files["hosts/cp/logs/kube-apiserver.log"], StringComparison.Ordinal);
        Assert.Matches("left out: .* gone: no route", files["summary.txt"]);
    }

    private async Task<SortedDictionary<string, string>> GatherAsync(params SupportHost[] hosts)
    {
        var (path, cancel) = (Path.Combine(_root, "bundle.tar.gz"), TestContext.Current.CancellationToken);
        await _bundle.GatherAsync(hosts, cancel);
        _bundle.Write(path);
        Assert.Equal(AtomicFile.Secret, File.GetUnixFileMode(path));
        await using var tar = new TarReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
        SortedDictionary<string, string> files = new(StringComparer.Ordinal);
        while (await tar.GetNextEntryAsync(copyData: true, cancel) is { } entry)
        {
            using var reader = new StreamReader(entry.DataStream ?? Stream.Null);
            files[entry.Name.Split('/', 2)[1]] = await reader.ReadToEndAsync(cancel);
        }
        return files;
    }

    private string Write(string name, string text)
    {
        AtomicFile.Write(Path.Combine(_root, name), text, AtomicFile.Secret, syncs: false);
        return Path.Combine(_root, name);
    }
}
