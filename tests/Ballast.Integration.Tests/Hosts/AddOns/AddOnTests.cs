using System.Runtime.CompilerServices;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts.AddOns;

/// <summary>A machine of <c>init</c> has what network plugins, CSI drivers and log collectors expect. Stand-ins play them.</summary>
[Trait("Category", "Long")]
public sealed class AddOnTests
{
    private const string Prelude = """
        k() { kubectl -n kube-system "$@"; }
        await() { k wait --timeout=120s "$1" --for="$2"; }
        trap 'k get pods -o wide; k events --types=Warning; k logs ds/network --all-containers --tail=20; k logs driver' ERR
        """;

    private const string Network = """
        k create clusterrolebinding add-ons --clusterrole=cluster-admin --serviceaccount=kube-system:default
        k patch node machine-1 --subresource=status -p 'status: {conditions: [{type: NetworkUnavailable, status: "True"}]}'
        k taint node machine-1 node-role.kubernetes.io/control-plane-
        await node/machine-1 'jsonpath={.spec.taints[?(@.key=="node.kubernetes.io/network-unavailable")].effect}=NoSchedule'
        k run web --image=localhost/busybox:1 --port=80 --expose --command -- httpd -fvv -h /etc
        k create -f network.yaml
        await ds/network 'jsonpath={.status.numberReady}=1'
        await pod/web condition=Ready
        k exec web -- sh -ec 'ip link show eth0 | grep "mtu 1450"; until wget -qO- http://web/hostname; do sleep 1; done'
        k exec ds/network -- grep '^nsfs /run/network/netns/cni-' /proc/mounts

        # Calico keeps a pod's address in an annotation, and all three keep their tunnels in the node's. They write through /status.
        k patch pod/web --subresource=status -p 'metadata: {annotations: {address: theirs}}'
        await pod/web 'jsonpath={.metadata.annotations.address}=theirs'
        await node/machine-1 'jsonpath={.metadata.annotations.tunnel}=theirs'
        grep url:/hostname /var/log/containers/web_kube-system_web-*.log
        """;

    private const string Storage = """
        bash storage.sh kube-system machine-1
        until [ -z "$(find /var/log/containers -name 'user_*')" ]; do sleep 1; done
        """;

    internal static string StorageScript => Path.Combine(Folder(), "storage.sh");

    [Fact]
    public async Task A_network_plugin_and_a_CSI_driver_take_over_and_reset_leaves_no_mount()
    {
        await using var machine = await SystemdMachine.StartAsync();
        await InitAsync(machine, "");
        await RunAsync(machine, "await node/machine-1 condition=Ready");

        await RunAsync(machine, Network);
        await RunAsync(machine, Storage);

        await RunAsync(machine, "$0 reset --yes");
        Assert.DoesNotMatch("cni-|kubelet|containerd", (await machine.RunAsync("cat", "/proc/mounts")).Output);
    }

    [Fact]
    public async Task Without_the_default_network_a_node_waits_for_its_plugin()
    {
        await using var machine = await SystemdMachine.StartAsync();
        await InitAsync(machine, "--skip-phases addon/pod-network");
        await RunAsync(machine, "await node/machine-1 'jsonpath={.spec.podCIDR}'; await node/machine-1 condition=Ready=false");

        await RunAsync(machine, Network);

        Assert.Equal("10-network.conflist", (await machine.RunAsync("ls", "/etc/cni/net.d")).Output.Trim());
    }

    private static async Task InitAsync(SystemdMachine machine, string flags)
    {
        await ContainerCluster.WriteBusyboxAsync(machine.PathOf("/srv/busybox.tar"), ContainerCluster.Image);
        await RunAsync(
            machine,
            $"$0 init --control-plane-endpoint {SystemdMachine.Name} --apiserver-advertise-address {SystemdMachine.Address} {flags}"
        );
        await RunAsync(machine, "$0 image load /srv/busybox.tar");
    }

    private static async Task RunAsync(SystemdMachine machine, string script) =>
        (await machine.RunAsync("bash", "-eExc", $"cd \"$1\"\n{Prelude}\n{script}", TestCluster.Program, Folder())).MustSucceed();

    private static string Folder([CallerFilePath] string file = "") => Path.GetDirectoryName(file)!;
}
