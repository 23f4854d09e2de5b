using System.Diagnostics;
using Ballast.Integration.Tests.Clusters;
using Ballast.Testing;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;

namespace Ballast.Integration.Tests;

/// <summary>Uses the folder of <c>ballast envtest</c> as controller-runtime's envtest does.</summary>
public sealed class EnvtestTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-envtest-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Its_kube_apiserver_takes_envtests_flags_and_certificate(bool controllers)
    {
        string[] arguments = ["envtest", "--bin-dir", $"{_folder}/it's here", .. controllers ? ["--controllers"] : Array.Empty<string>()];
        var assets = (await Shell.RunAsync(TestCluster.Program, arguments)).MustSucceed().Output.Trim();
        Assert.Equal(assets, (await Shell.RunAsync(TestCluster.Program, arguments)).MustSucceed().Output.Trim());
        Assert.StartsWith("etcd Version", (await Shell.RunAsync($"{assets}/etcd", ["--version"])).Output, StringComparison.Ordinal);
        // envtest passes --insecure-port if the help has it.
        Assert.DoesNotContain("--insecure-port", (await Shell.RunAsync($"{assets}/kube-apiserver", ["--help"])).MustSucceed().Output);

        await using var etcd = await EtcdCluster.StartAsync();
        using var pki = new TestPki(_folder);
        pki.Write("admin", pki.Client("admin", "system:masters"));
        var port = TestPort.Reserve();
        using var server = Process.Start($"{assets}/kube-apiserver", Flags(etcd.Members[0].ClientUrl, port));
        try
        {
            await UntilAsync(async () => (await KubectlAsync("get --raw /healthz")).Code == 0);
            (await KubectlAsync("create namespace shop")).MustSucceed();
            (await KubectlAsync("create configmap owner")).MustSucceed();
            (await KubectlAsync("delete namespace shop --wait=false")).MustSucceed();
            (await KubectlAsync("delete configmap owner --cascade=foreground --wait=false")).MustSucceed();

            await UntilAsync(async () =>
                (await KubectlAsync("get namespace/shop configmap/owner --ignore-not-found -o name")).MustSucceed().Lines.Length
                == (controllers ? 0 : 2)
            );
            await Shell.RunAsync("kill", ["-TERM", $"{server.Id}"]);
            await Eventually.TrueAsync(() => server.HasExited, "it ends within envtest's 20 s");
            Assert.Equal(0, server.ExitCode);
        }
        finally
        {
            server.Kill();
        }

        Task<ShellResult> KubectlAsync(string line) =>
            Shell.RunAsync(
                $"{assets}/kubectl",
                [
                    "--kubeconfig=/dev/null",
                    $"--cache-dir={_folder}/cache",
                    $"--server=https://127.0.0.1:{port}",
                    $"--certificate-authority={_folder}/ca.crt",
                    $"--client-certificate={_folder}/admin.crt",
                    $"--client-key={_folder}/admin.key",
                    .. line.Split(' '),
                ]
            );

        static Task UntilAsync(Func<Task<bool>> holds) =>
            TestCluster.EventuallyAsync(holds, TimeSpan.FromSeconds(60), "the server has done it");
    }

    [Fact]
    public async Task An_etcd_that_is_not_there_is_named()
    {
        var result = await Shell.RunAsync(TestCluster.Program, ["envtest", "--bin-dir", _folder, "--etcd", $"{_folder}/etcd"]);
        Assert.Equal((1, $"ballast envtest: --etcd: there is no file \"{_folder}/etcd\""), (result.Code, result.Error.Trim()));
    }

    private string[] Flags(Uri etcd, int port) =>
        [
            "--allow-privileged=true",
            "--authorization-mode=RBAC",
            "--bind-address=127.0.0.1",
            $"--cert-dir={_folder}",
            $"--client-ca-file={_folder}/ca.crt",
            "--disable-admission-plugins=ServiceAccount",
            $"--etcd-servers={etcd}",
            $"--secure-port={port}",
            $"--service-account-issuer=https://127.0.0.1:{port}/",
            $"--service-account-key-file={_folder}/sa.pub",
            $"--service-account-signing-key-file={_folder}/sa.key",
            "--service-cluster-ip-range=10.0.0.0/24",
        ];
}
