using System.Runtime.CompilerServices;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;
using Ballast.Laboratory.Clusters;

namespace Ballast.Integration.Tests.Hosts.Kubeadm;

/// <summary>A machine with upstream's programs, named by <c>KUBEADM</c> and <c>KUBELET</c>, joins from a subnet of its own.</summary>
[Trait("Category", "Long")]
public sealed class KubeadmJoinTests(ITestOutputHelper output)
{
    private const string Node = SystemdMachine.Name;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task A_node_of_kubeadm_gets_network_Services_and_DNS_from_one_command()
    {
        var (kubeadm, kubelet) = (Environment.GetEnvironmentVariable("KUBEADM"), Environment.GetEnvironmentVariable("KUBELET"));
        Assert.SkipWhen(kubeadm is null || kubelet is null, "set KUBEADM and KUBELET to the paths of upstream's programs");
        await using var cluster = await TestCluster.UpAsync([
            "--routed-zones",
            "--network",
            "namespaces",
            "--runtime",
            "containerd",
            "--control-planes",
            "1",
            "--workers",
            "1",
        ]);
        await using var machine = await SystemdMachine.StartAsync();
        await PlugInAsync(machine, cluster);
        (await machine.RunAsync("bash", Path.Combine(Folder(), "prepare.sh"), kubeadm, kubelet)).MustSucceed();
        var archive = Path.Combine(cluster.DataDirectory, "busybox.tar");
        await ContainerCluster.WriteBusyboxAsync(archive, ContainerCluster.Image);
        (await cluster.BallastAsync("image", "load", archive)).MustSucceed();
        try
        {
            var join = await Shell.RunAsync(
                TestCluster.Program,
                ["token", "create", "--print-join-command", "--kubeconfig", cluster.Kubeconfig]
            );
            await RunAsync(
                "kubeadm",
                [.. join.MustSucceed().Output.Trim().Split(' ')[1..], "--ignore-preflight-errors=SystemVerification"]
            );
            await RunAsync(TestCluster.Program, "network", "install", "--wait", "90s");

            await ServeAsync("ours", "worker-1", ContainerCluster.Image);
            await ServeAsync("theirs", Node, "localhost/node:1");
            await AnswersAsync("theirs", "cd /; timeout 3 wget -qO- http://ours/hostname", "ours");
            await AnswersAsync("ours", "timeout 3 wget -qO- http://theirs/hostname", "theirs");
            // As in a cluster of an earlier release.
            await cluster.KubectlAsync("-n", "kube-system", "delete", "service", "kube-dns");
            (await cluster.BallastAsync("upgrade", "apply", "--yes")).MustSucceed();
            await AnswersAsync("theirs", "nslookup -type=a kube-dns.kube-system.svc.cluster.local", "Name:");
            output.WriteLine((await cluster.BallastAsync("status")).MustSucceed().Output);

            var process = await RunAsync("systemctl", "show", "kube-proxy", "-p", "MainPID");
            await RunAsync(TestCluster.Program, "network", "install");
            Assert.Equal(process, await RunAsync("systemctl", "show", "kube-proxy", "-p", "MainPID"));
            Assert.Equal("", await RunAsync("find", "/etc/systemd/system", "/etc/dpkg", "-name", "ballast*"));

            await machine.SwitchOffAsync();
            await machine.SwitchOnAsync();
            await PlugInAsync(machine, cluster);
            await AnswersAsync("ours", "timeout 3 wget -qO- http://theirs/hostname", "theirs");

            await RunAsync(TestCluster.Program, "network", "uninstall");
            Assert.DoesNotMatch(
                "kube-proxy|ballast",
                await RunAsync(
                    "sh",
                    "-c",
                    "nft list tables; ip link; ls /etc/cni/net.d; find /etc/systemd/system; pgrep -a 'ballast|kube-proxy|load-balancer' || :"
                )
            );
        }
        catch
        {
            output.WriteLine(
                (await machine.RunAsync("sh", "-c", "for u in kubelet kube-proxy; do journalctl -n 25 -o cat -u $u; done")).Output
            );
            output.WriteLine((await cluster.TryKubectlAsync("describe", "pods")).Output);
            throw;
        }

        async Task<string> RunAsync(string program, params string[] arguments)
        {
            var result = (await machine.RunAsync(program, arguments)).MustSucceed();
            output.WriteLine(result.Error + result.Output);
            return result.Output;
        }

        Task ServeAsync(string name, string node, string image) =>
            cluster.KubectlAsync([
                .. new[]
                {
                    "run",
                    name,
                    $"--image={image}",
                    "--port=80",
                    "--expose",
                    $$$"""--overrides={"spec":{"nodeName":"{{{node}}}"}}""",
                },
                .. "--command -- httpd -f -h /etc".Split(' '),
            ]);

        Task AnswersAsync(string pod, string command, string answer) =>
            TestCluster.EventuallyAsync(
                async () =>
                    (await cluster.TryKubectlAsync("exec", pod, "--", "sh", "-c", command)).Output.Contains(
                        answer,
                        StringComparison.Ordinal
                    ),
                Timeout,
                $"{command} in {pod} says {answer}"
            );
    }

    /// <summary>Into the subnet of zone-3, in which the cluster has no host.</summary>
    private static async Task PlugInAsync(SystemdMachine machine, TestCluster cluster)
    {
        var spec = new ClusterDirectory(cluster.DataDirectory, cluster.Name).Load();
        var (net, port) = ($"{spec.Network}.{spec.Subnet}", $"k{Guid.NewGuid().ToString()[..8]}");
        var plug =
            $"ip -n ballast-{spec.Subnet} link add {port} up master switch type veth peer name eth0 netns {machine.PathOf("/proc/1/ns/net")}";
        (await Shell.RunAsync("sh", ["-c", plug])).MustSucceed();
        var setUp = $"""
            printf '127.0.0.1 localhost\n{net}.120 {Node}\n' >/etc/hosts
            : >/etc/resolv.conf
            ip link delete nowhere; ip link set eth0 up; ip address add {net}.120/27 dev eth0; ip route add default via {net}.126
            """;
        (await machine.RunAsync("sh", "-ec", setUp)).MustSucceed();
    }

    private static string Folder([CallerFilePath] string file = "") => Path.GetDirectoryName(file)!;
}
