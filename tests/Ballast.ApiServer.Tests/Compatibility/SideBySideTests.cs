using System.Diagnostics;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Tests.Clients;
using Ballast.ApiServer.Tests.Configuration;
using Ballast.ComponentBase;
using Ballast.Testing;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;
using k8s;
using k8s.Models;

namespace Ballast.ApiServer.Tests.Compatibility;

/// <summary>Upstream's kube-apiserver and this one serve one etcd, as they do while a cluster moves over.</summary>
[Trait("Category", "Long")]
public sealed class SideBySideTests
{
    private const string Encryption = """
        apiVersion: apiserver.config.k8s.io/v1
        kind: EncryptionConfiguration
        resources: [{resources: [secrets], providers: [{aesgcm: {keys: [{name: test, secret: AAECAwQFBgcICQoLDA0ODw==}]}}]}]
        """;

    // The servers write these themselves right away, or 1.34 does not serve them.
    private static readonly string[] LeftOut =
    [
        "APIService",
        "ClusterTrustBundle",
        "CustomResourceDefinition",
        "DeviceTaintRule",
        "FlowSchema",
        "IPAddress",
        "MutatingAdmissionPolicy",
        "MutatingAdmissionPolicyBinding",
        "PodCertificateRequest",
        "StorageVersionMigration",
    ];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_server_reads_and_changes_what_the_other_wrote(bool storeProtobuf)
    {
        var program = Environment.GetEnvironmentVariable("KUBE_APISERVER");
        Assert.SkipWhen(program is null, "set KUBE_APISERVER to the path of upstream's kube-apiserver");
        using var keys = new TemporaryFile(Encryption);
        await using var etcd = await EtcdCluster.StartAsync();
        await using var server = await TestApiServer.StartAsync(etcd, o =>
            o with
            {
                KubernetesVersion = KubernetesVersion.Find(36)!,
                Storage = o.Storage with { Protobuf = storeProtobuf, EncryptionConfig = keys.Path },
            }
        );
        var (folder, port) = (Path.GetDirectoryName(server.KubeconfigPath), TestPort.Reserve());
        var flags =
            $"--etcd-servers={etcd.Members[0].ClientUrl.GetLeftPart(UriPartial.Authority)} --encryption-provider-config={keys.Path} "
            + $"--bind-address=127.0.0.1 --secure-port={port} --advertise-address=192.0.2.1 --endpoint-reconciler-type=none "
            + "--client-ca-file=ca.crt --tls-cert-file=apiserver.crt --tls-private-key-file=apiserver.key --authorization-mode=Node,RBAC "
            + "--service-account-issuer=https://kubernetes.default.svc.cluster.local --service-account-key-file=sa.pub "
            + "--service-account-signing-key-file=sa.key --service-cluster-ip-range=10.96.0.0/16";
        using var upstream = Process.Start(new ProcessStartInfo(program, flags) { WorkingDirectory = folder })!;
        try
        {
            var url = $"https://127.0.0.1:{port}";
            await Eventually.TrueAsync(
                async () => await Record.ExceptionAsync(() => server.Admin.GetStringAsync(url + "/readyz", Cancel)) is null,
                "upstream is ready",
                TimeSpan.FromMinutes(3)
            );
            using var ours = new Kubernetes(KubernetesClientConfiguration.BuildConfigFromConfigFile(server.KubeconfigPath));
            using var theirs = new Kubernetes(
                KubernetesClientConfiguration.BuildConfigFromConfigFile(server.KubeconfigPath, masterUrl: url)
            );
            await ours.CoreV1.CreateNamespacedServiceAccountAsync(
                new() { Metadata = new() { Name = "default" } },
                "default",
                cancellationToken: Cancel
            );
            await Assert.AllAsync(MinimalObjects.Kinds.Where(kind => !LeftOut.Contains(kind.Split('/')[^1])), kind =>
                HandOverAsync(kind, new(theirs, kind, "default"), new(ours, kind, "default"))
            );
        }
        finally
        {
            upstream.Kill();
            await upstream.WaitForExitAsync(CancellationToken.None);
        }
    }

    private static async Task HandOverAsync(string kind, TypedOperations theirs, TypedOperations ours)
    {
        var written = await theirs.CreateAsync(TypedClientTests.Minimal(kind, "default"), Cancel);
        foreach (var next in (TypedOperations[])[ours, theirs, ours])
        {
            var read = await next.ReadAsync(written.Name(), Cancel);
            var (expected, actual) = (KubernetesJson.Serialize(written), KubernetesJson.Serialize(read));
            Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), JsonNode.Parse(actual)), $"written: {expected}\nread: {actual}");
            read.SetLabel("after", read.ResourceVersion());
            written = await next.ReplaceAsync(read, Cancel);
        }
        await theirs.DeleteAsync(written.Name(), Cancel);
    }
}
