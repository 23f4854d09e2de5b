using System.Security.Cryptography;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts;

/// <summary>A control plane of kubeadm whose kubelet has an <c>address</c>, as with Kubespray. It has all our files.</summary>
public sealed class ForeignHostTests : IAsyncLifetime
{
    private const string Install = """
        for phase in certs kubeconfig; do
          "$0" init phase $phase --root-dir "$1" --node-name cp1 --apiserver-advertise-address 127.0.0.1 --control-plane-endpoint 127.0.0.1
        done
        cd "$1"; mkdir -p etc/kubernetes/manifests var/lib/kubelet var/lib/etcd/member
        sed 's/kubernetes-admin/system:node:cp1/g' etc/kubernetes/admin.conf >etc/kubernetes/kubelet.conf
        printf 'apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\naddress: 127.0.0.1\n' >var/lib/kubelet/config.yaml
        echo 'KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix://'"$1"'/containerd.sock"' >var/lib/kubelet/kubeadm-flags.env
        for name in etcd kube-apiserver; do
          echo "{apiVersion: v1, kind: Pod, metadata: {name: $name}, spec: {containers: [
            {name: $name, image: 'registry.example.com/$name:v1', command: [$name, --etcd-servers=https://127.0.0.1:2379]}]}}" \
            >etc/kubernetes/manifests/$name.yaml
        done
        echo data >var/lib/etcd/member/db; head -c 32 /dev/urandom | base64 >key; chmod 600 key
        """;

    private readonly string _root = Directory.CreateTempSubdirectory("ballast-foreign-").FullName;

    public async ValueTask InitializeAsync() => (await Shell.RunAsync("sh", ["-ec", Install, TestCluster.Program, _root])).MustSucceed();

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_root, recursive: true);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task No_command_changes_it()
    {
        const string Host = "--node-name cp1 --apiserver-advertise-address 127.0.0.1 --runtime hollow";
        string[] commands =
        [
            "certs renew all",
            $"etcd snapshot schedule 0+0+*+*+* --target {_root}/backups --key {_root}/key",
            "etcd snapshot schedule --remove",
            $"etcd snapshot restore {_root}/key --yes",
            "etcd recover --from cp1 --yes",
            "etcd replace",
            "upgrade plan",
            "upgrade apply --yes",
            "upgrade node",
            "certs rotate-ca --yes",
            "certs revoke --user alice --yes",
            "keys rotate secrets --yes",
            "keys rotate service-accounts --yes",
            "keys rotate backups --yes",
            "image remove app:1",
            "rejoin --address 127.0.0.2",
            "reset --yes --force",
            $"init {Host}",
            $"init phase load-balancer {Host}",
            $"init phase kubelet-start {Host}",
            "etcd init --node-name cp1 --apiserver-advertise-address 127.0.0.1",
            $"join 127.0.0.1:6443 --token abcdef.0123456789abcdef --discovery-token-unsafe-skip-ca-verification {Host}",
        ];
        var before = Files();

        await Assert.AllAsync(commands, async command =>
        {
            var result = await BallastAsync(command);

            Assert.True(before.SequenceEqual(Files()), $"{command} has changed {string.Join(", ", Files().Except(before))}");
            Assert.True(result.Code == 2 && result.Error.Contains("Ballast has not set up"), $"{command}: {result.Error}");
        });
    }

    [Fact]
    public async Task A_command_that_only_reads_still_works() =>
        Assert.Contains("apiserver", (await BallastAsync("certs check-expiration")).MustSucceed().Output, StringComparison.Ordinal);

    /// <summary>In a network of its own, where nothing answers. A plus stands for a space within an argument.</summary>
    private Task<ShellResult> BallastAsync(string command) =>
        Shell.RunAsync(
            "unshare",
            ["--net", TestCluster.Program, .. command.Split(' ').Select(word => word.Replace('+', ' ')), "--root-dir", _root]
        );

    private List<string> Files() =>
        [
            .. Directory
                .EnumerateFileSystemEntries(_root, "*", new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = 0 })
                .Order(StringComparer.Ordinal)
                .Select(path => File.Exists(path) ? $"{path} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))}" : path),
        ];
}
