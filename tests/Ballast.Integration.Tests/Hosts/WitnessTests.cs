using System.Text.Json.Nodes;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts;

/// <summary>Machines that run only etcd: a witness beside two control planes, and the hosts of an external etcd.</summary>
public sealed class WitnessTests
{
    private const string Pki = "/etc/kubernetes/pki";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_witness_votes_but_does_not_lead_and_is_upgraded_replaced_and_reset()
    {
        await using var network = await Machines.NetworkAsync(("w", 21));
        var machines = await TwoAndAWitnessAsync(network);
        var status = await StatusAsync(machines, code: 0);
        Assert.Equal(
            ["cp1 control-plane", "cp2 control-plane", "w witness"],
            status["hosts"]!.AsArray().Select(h => $"{h!["name"]} {h["role"]}")
        );
        Assert.Equal(1, (int)status["budget"]!["mayFail"]!);
        Assert.All(status["budget"]!["losses"]!.AsArray(), loss => Assert.True((bool)loss!["survives"]!));
        Assert.Equal(["node/cp1", "node/cp2"], (await machines.KubectlAsync("get", "nodes", "-o", "name")).Lines);
        Assert.False(File.Exists($"{network.Root("w")}/etc/kubernetes/pki/sa.key"));

        var id = (await machines.BallastAsync("w", "etcd", "member", "list"))
            .MustSucceed()
            .Lines.Single(l => l.Contains(".21:", StringComparison.Ordinal));
        await EtcdctlAsync(network, "move-leader", id.Split(' ')[0]);
        await TestCluster.EventuallyAsync(
            async () => (await StatusAsync(machines))["etcd"]!.AsArray().Any(m => (bool)m!["leader"]! && (string?)m["name"] != "w"),
            TimeSpan.FromSeconds(20),
            "a control plane leads again"
        );

        (await machines.BallastAsync("cp1", "upgrade", "apply", "--yes", "--extra-arg", "etcd:snapshot-count=9000")).MustSucceed();
        (await machines.BallastAsync("w", "upgrade", "node")).MustSucceed();
        Assert.Contains("--snapshot-count=9000", await ManifestAsync(network, "w"), StringComparison.Ordinal);
        Assert.Contains(
            "etcd-peer",
            (await machines.BallastAsync("w", "certs", "renew", "all")).MustSucceed().Output,
            StringComparison.Ordinal
        );

        await network.KillAsync("w");
        Directory.Delete($"{network.Root("w")}/var/lib/etcd", recursive: true);
        await WritesAsync(machines, "without-the-witness");
        Assert.Equal(0, (int)(await StatusAsync(machines, code: 3))["budget"]!["mayFail"]!);
        (await machines.BallastAsync("w", "etcd", "replace")).MustSucceed();
        await machines.VotersAsync("cp1", "cp1", "cp2", "w");

        await network.KillAsync("cp2");
        await WritesAsync(machines, "without-a-control-plane");
        Assert.Contains("2 of 3 members are healthy", (await machines.BallastAsync("w", "reset", "--yes")).Error, StringComparison.Ordinal);
        (await machines.BallastAsync("cp1", "etcd", "member", "remove", "cp2")).MustSucceed();
        (await machines.BallastAsync("w", "reset", "--yes")).MustSucceed();
        await machines.VotersAsync("cp1", "cp1");
        Assert.NotEqual(0, (await machines.KubectlAsync("get", "configmap", "-n", "kube-system", "witness-w")).Code);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_rotation_of_the_CAs_waits_for_the_witness()
    {
        await using var network = await Machines.NetworkAsync(("w", 21));
        var machines = await TwoAndAWitnessAsync(network);
        var old = await File.ReadAllTextAsync($"{network.Root("w")}/etc/kubernetes/pki/etcd/ca.crt", Cancel);
        var first = await RotateAsync("cp1", "--yes");
        var key = first.Lines.Single(line => line.Contains("on w:", StringComparison.Ordinal)).Split(' ')[^1];
        await RotateAsync("cp2", "--certificate-key", key);
        Assert.Contains("cp1 has to wait for w", (await RotateAsync("cp1")).Output, StringComparison.Ordinal);
        await RotateAsync("w", "--certificate-key", key);
        foreach (var host in "cp1 cp2 w w cp1 cp2".Split(' '))
            await RotateAsync(host);
        Assert.DoesNotContain(
            old,
            await File.ReadAllTextAsync($"{network.Root("w")}/etc/kubernetes/pki/etcd/ca.crt", Cancel),
            StringComparison.Ordinal
        );
        await machines.VotersAsync("w", "cp1", "cp2", "w");

        async Task<ShellResult> RotateAsync(string host, params string[] more) =>
            (await machines.BallastAsync(host, ["certs", "rotate-ca", .. more])).MustSucceed();
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Etcd_init_makes_an_external_etcd_that_is_upgraded_and_left_without_an_API()
    {
        await using var network = await Machines.NetworkAsync(("e1", 51), ("e2", 52));
        var machines = new Machines(network);
        var (first, config) = ($"https://{network.Address(51)}:2379", Path.Combine(network.Folder, "kubeadm.yaml"));
        string[] join = ["etcd", "init", "--node-name", "e2", "--join", first];
        (await machines.BallastAsync("e1", "etcd", "init", "--node-name", "e1")).MustSucceed();
        Assert.Contains("all members need the same CA", (await machines.BallastAsync("e2", join)).Error, StringComparison.Ordinal);
        Copy("e2", "etcd/ca.crt", "etcd/ca.key");
        (await machines.BallastAsync("e2", join)).MustSucceed();
        await machines.VotersAsync("e1", "e1", "e2");

        await WriteAsync("local: {extraArgs: [{name: snapshot-count, value: '9000'}]}");
        (await machines.BallastAsync("e2", [.. join, "--config", config])).MustSucceed();
        (await machines.BallastAsync("e2", "upgrade", "node")).MustSucceed();
        Assert.Contains("--snapshot-count=9000", await ManifestAsync(network, "e2"), StringComparison.Ordinal);

        Copy("cp1", "etcd/ca.crt", "apiserver-etcd-client.crt", "apiserver-etcd-client.key");
        await WriteAsync(
            $"external: {{endpoints: ['{first}'], caFile: {Pki}/etcd/ca.crt, certFile: {Pki}/apiserver-etcd-client.crt, "
                + $"keyFile: {Pki}/apiserver-etcd-client.key}}"
        );
        (await machines.BallastAsync("cp1", "init", "--config", config, "--node-name", "cp1")).MustSucceed();
        (await machines.BallastAsync("e2", "reset", "--yes")).MustSucceed();
        await machines.VotersAsync("e1", "e1");
        await WritesAsync(machines, "on-external-etcd");

        Task WriteAsync(string etcd) =>
            File.WriteAllTextAsync(config, $"apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\netcd:\n  {etcd}\n", Cancel);

        void Copy(string host, params string[] files)
        {
            Directory.CreateDirectory($"{network.Root(host)}{Pki}/etcd");
            foreach (var file in files)
                File.Copy($"{network.Root("e1")}{Pki}/{file}", $"{network.Root(host)}{Pki}/{file}");
        }
    }

    private static async Task<Machines> TwoAndAWitnessAsync(HostNetwork network)
    {
        var machines = new Machines(network);
        var join = await machines.InitAsync("cp1");
        var key = await machines.UploadAsync("cp1");
        await machines.JoinAsync("cp2", join, key);
        string[] witness = [.. join, "--witness", "--certificate-key", key, "--node-name", "w"];
        (await machines.BallastAsync("w", witness)).MustSucceed();
        (await machines.BallastAsync("w", witness)).MustSucceed();
        Assert.Contains("cannot join in another role", (await machines.BallastAsync("w", join)).Error, StringComparison.Ordinal);
        await machines.VotersAsync("cp1", "cp1", "cp2", "w");
        return machines;
    }

    private static async Task<JsonNode> StatusAsync(Machines machines, int? code = null)
    {
        ShellResult status = null!;
        await TestCluster.EventuallyAsync(
            async () => (status = await machines.BallastAsync("cp1", "status", "-o", "json")).Code == (code ?? status.Code),
            TimeSpan.FromSeconds(30),
            $"status exits with {code}"
        );
        return JsonNode.Parse(status.Output)!;
    }

    private static Task WritesAsync(Machines machines, string name) =>
        TestCluster.EventuallyAsync(
            async () => (await machines.KubectlAsync("annotate", "--overwrite", "namespace", "default", $"written={name}")).Code == 0,
            TimeSpan.FromSeconds(30),
            $"a write {name}"
        );

    private static Task<string> ManifestAsync(HostNetwork network, string host) =>
        File.ReadAllTextAsync($"{network.Root(host)}/etc/kubernetes/manifests/etcd.yaml", Cancel);

    private static async Task EtcdctlAsync(HostNetwork network, params string[] arguments)
    {
        var pki = $"{network.Root("cp1")}/etc/kubernetes/pki/etcd";
        string[] access =
        [
            $"--endpoints=https://{network.Address(11)}:2379,https://{network.Address(12)}:2379",
            $"--cacert={pki}/ca.crt",
            $"--cert={pki}/healthcheck-client.crt",
            $"--key={pki}/healthcheck-client.key",
        ];
        (await network.RunAsync("cp1", "etcdctl", [.. access, .. arguments])).MustSucceed();
    }
}
