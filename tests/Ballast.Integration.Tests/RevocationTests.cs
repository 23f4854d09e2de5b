using System.Net;
using System.Security.Cryptography;
using System.Text;
using Ballast.Admin.Kubeconfigs;
using Ballast.Admin.Pki;
using Ballast.Client;
using Ballast.ComponentBase.Http;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.Integration.Tests;

/// <summary>The runbook "A credential has leaked", on <c>up</c>.</summary>
[Trait("Category", "Long")]
public sealed class RevocationTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_leaked_admin_conf_and_its_heir_stay_out_after_a_hosts_absence_and_a_restore()
    {
        await using var cluster = await TestCluster.UpAsync("--control-planes", "3", "--workers", "2");
        var leaked = Copy(cluster, cluster.Kubeconfig);
        var heir = await HeirAsync(cluster, "heir");
        var dev = (await RunAsync(cluster, "kubeconfig --user dev --group shop --ttl 8h")).Split('\n')[0];
        (await Shell.RunAsync(TestCluster.Program, ["token", "create", "--kubeconfig", cluster.Kubeconfig])).MustSucceed();
        await RunAsync(cluster, $"etcd snapshot save {cluster.DataDirectory}/before.db");
        Assert.Matches("(?s)dev +shop.*heir.*requested by kubernetes-admin", await RunAsync(cluster, "certs list"));
        await RunAsync(cluster, "certs revoke --user nobody --yes", code: 2);
        Assert.Matches(
            "(?s)heir.*clusterrolebinding/kubeadm:cluster-admins.*bootstrap-token",
            await RunAsync(cluster, $"certs revoke {leaked}", code: 2)
        );
        Assert.DoesNotContain(false, await AcceptedAsync(cluster, heir));

        await RunAsync(cluster, "node kill control-plane-3");
        Assert.Matches("API server of control-plane-3 does not answer", await RunAsync(cluster, $"certs revoke {leaked} --yes", code: 1));
        Directory.Delete(Path.Combine(cluster.HostFolder("control-plane-3"), "etc/kubernetes/pki/ca.revoked"), recursive: true);
        await RunAsync(cluster, "node start control-plane-3");
        await cluster.UpAgainAsync();
        await TestCluster.EventuallyAsync(
            async () => !(await AcceptedAsync(cluster, heir)).Contains(true),
            TimeSpan.FromSeconds(10),
            "the refusal"
        );
        await RunAsync(cluster, $"etcd snapshot restore {cluster.DataDirectory}/before.db --yes");
        foreach (var (kubeconfig, works) in new[] { (leaked, false), (heir, false), (dev, true), (cluster.Kubeconfig, true) })
            Assert.DoesNotContain(!works, await AcceptedAsync(cluster, kubeconfig));

        foreach (
            var own in new[]
            {
                "--user kubernetes-super-admin",
                "--user kube-apiserver-kubelet-client",
                "--user system:kube-controller-manager",
                "--node control-plane-1",
            }
        )
            await RunAsync(cluster, $"certs revoke {own} --yes");
        var worker = Copy(cluster, Path.Combine(cluster.HostFolder("worker-2"), "etc/kubernetes/kubelet.conf"));
        await RunAsync(cluster, "up --workers 1");
        await RunAsync(cluster, "up --workers 2");
        Assert.DoesNotContain(true, await AcceptedAsync(cluster, worker));
        await RunAsync(cluster, "status");
    }

    [Fact]
    public async Task Open_sessions_end_and_a_new_CA_names_what_has_outlived_it()
    {
        await using var containers = new ContainerCluster();
        await containers.InitializeAsync();
        var cluster = containers.Cluster;
        var dev = (await RunAsync(cluster, "kubeconfig --user dev --group system:masters")).Split('\n')[0];
        await cluster.KubectlAsync("run", "app", $"--image={ContainerCluster.Image}", "--command", "--", "sh", "-c", "echo up; sleep 3600");
        await cluster.KubectlAsync("wait", "pod/app", "--for=condition=Ready", "--timeout=60s");
        var exec = Shell.RunAsync(
            "kubectl",
            [$"--kubeconfig={dev}", "exec", "app", "--", "sh", "-c", "touch /tmp/in; sleep 3600"],
            limit: TimeSpan.FromHours(1)
        );
        await cluster.KubectlAsync("exec", "app", "--", "sh", "-c", "until [ -e /tmp/in ]; do sleep 1; done");
        using var http = Connect(dev);
        var host = await cluster.KubectlAsync("get", "pod/app", "-o", "jsonpath={.status.hostIP}");
        await using var log = await http.GetStreamAsync($"https://{host}:10250/containerLogs/default/app/app?follow=true", Cancel);
        Assert.False(exec.IsCompleted);

        await RunAsync(cluster, "certs revoke --user dev --yes");

        Assert.DoesNotContain(true, await AcceptedAsync(cluster, dev));
        await exec.WaitAsync(Patience.Seconds(10), Cancel);
        await Assert.ThrowsAnyAsync<IOException>(() => log.CopyToAsync(Stream.Null, Cancel).WaitAsync(Patience.Seconds(10), Cancel));

        (await Shell.RunAsync(TestCluster.Program, ["token", "create", "--kubeconfig", cluster.Kubeconfig])).MustSucceed();
        await RunAsync(cluster, "certs rotate-ca --until restart-reissued");
        await HeirAsync(cluster, "survivor");
        Assert.Matches("(?s)survivor.*bootstrap-token", await RunAsync(cluster, "certs rotate-ca"));
    }

    [Fact]
    public async Task The_pods_of_a_revoked_control_plane_get_new_tokens()
    {
        await using var containers = new ContainerCluster();
        await containers.InitializeAsync();
        var cluster = containers.Cluster;
        var placed = """--overrides={"spec": {"nodeName": "control-plane-1"}}""";
        await cluster.KubectlAsync("run", "app", $"--image={ContainerCluster.Image}", placed, "--command", "--", "sleep", "3600");
        await cluster.KubectlAsync("wait", "pod/app", "--for=condition=Ready", "--timeout=60s");
        var old = await TokenAsync();
        Assert.True(await WorksAsync(old));

        await RunAsync(cluster, "certs revoke --node control-plane-1 --yes");

        Assert.False(await WorksAsync(old));
        await TestCluster.EventuallyAsync(async () => await WorksAsync(await TokenAsync()), TimeSpan.FromSeconds(10), "a new token");

        Task<string> TokenAsync() =>
            cluster.KubectlAsync("exec", "app", "--", "cat", "/var/run/secrets/kubernetes.io/serviceaccount/token");

        async Task<bool> WorksAsync(string token)
        {
            using var api = ClientFactory.Create(cluster.Kubeconfig, "test");
            var review = await api.Resources<V1TokenReview>()
                .CreateAsync(
                    new()
                    {
                        Metadata = new(),
                        Spec = new() { Token = token },
                    },
                    Cancel
                );
            return review.Status.Authenticated == true;
        }
    }

    private static async Task<string> RunAsync(TestCluster cluster, string arguments, int code = 0)
    {
        var result = await cluster.BallastAsync(TimeSpan.FromMinutes(6), arguments.Split(' '));
        TestContext.Current.TestOutputHelper?.WriteLine($"$ ballast {arguments}\n{result.Output}{result.Error}");
        Assert.Equal(code, result.Code);
        return result.Output + result.Error;
    }

    private static string Copy(TestCluster cluster, string kubeconfig) =>
        new FileInfo(kubeconfig).CopyTo(Path.Combine(cluster.DataDirectory, Path.GetRandomFileName())).FullName;

    /// <returns>The kubeconfig of another administrator, whom the cluster's own has requested and approved.</returns>
    private static async Task<string> HeirAsync(TestCluster cluster, string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = CertificateAuthority.Request(new(name) { Organizations = ["kubeadm:cluster-admins"] }, key).CreateSigningRequestPem();
        await cluster.KubectlWithAsync(
            $$"""
            apiVersion: certificates.k8s.io/v1
            kind: CertificateSigningRequest
            metadata: {name: {{name}} }
            spec:
              signerName: kubernetes.io/kube-apiserver-client
              usages: [client auth]
              request: {{Convert.ToBase64String(Encoding.ASCII.GetBytes(request))}}
            """,
            "create",
            "-f",
            "-"
        );
        await cluster.KubectlAsync("certificate", "approve", name);
        var issued = await TestCluster.EventuallyAsync(
            async () =>
                await cluster.KubectlAsync("get", "csr", name, "-o", "jsonpath={.status.certificate}") is { Length: > 0 } text
                    ? text
                    : null,
            TimeSpan.FromSeconds(30),
            "the certificate"
        );
        await cluster.KubectlAsync("delete", "csr", name);
        var path = Copy(cluster, cluster.Kubeconfig);
        var file = EmbeddedCredentials.Read(path)!;
        file.Write(file.CaPem, new(Encoding.ASCII.GetString(Convert.FromBase64String(issued)), key.ExportECPrivateKeyPem()));
        return path;
    }

    /// <summary>Asks each API server and each kubelet itself.</summary>
    private static async Task<bool[]> AcceptedAsync(TestCluster cluster, string kubeconfig)
    {
        using var http = Connect(kubeconfig);
        string[] urls = [.. await UrlsAsync("node-role.kubernetes.io/control-plane", ":6443/api"), .. await UrlsAsync("", ":10250/pods")];
        Assert.NotEmpty(urls);
        return await Task.WhenAll(urls.Select(async url => (await http.GetAsync(url, Cancel)).StatusCode != HttpStatusCode.Unauthorized));

        async Task<IEnumerable<string>> UrlsAsync(string label, string rest) =>
            (await cluster.KubectlAsync("get", "nodes", $"--selector={label}", "-o", "jsonpath={.items[*].status.addresses[0].address}"))
                .Split(' ')
                .Select(address => $"https://{address}{rest}");
    }

    private static HttpClient Connect(string kubeconfig)
    {
        var own = new KubeconfigFile(kubeconfig).Current.ClientCertificate!;
        return new HttpTransport { Trust = ServerTrust.Any, ClientCertificate = () => own }.CreateClient(Patience.Seconds(20));
    }
}
