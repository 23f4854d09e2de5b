using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Applications;

/// <summary>What happens to a host happens to its containers.</summary>
public sealed class MachineTests(ContainerCluster fixture) : ApplicationTest(fixture)
{
    private const string Worker = "worker-2";

    private HostContainerd Containerd => new(new(Cluster.HostFolder(Worker)));

    [Fact]
    public async Task Containers_hang_with_their_host_die_with_it_and_come_back_when_it_starts()
    {
        await ApplyAsync(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: app}
            spec:
              nodeName: {{Worker}}
              terminationGracePeriodSeconds: 0
              containers: [{name: app, image: "{{ContainerCluster.Image}}", command: [sleep, "4321"]}]
            """
        );
        await ReadyAsync("app");
        var process = Containerd.Processes().Single(id => new HostProcess(id, "", 0, false).Command() is ["sleep", "4321"]);
        var state = Path.GetDirectoryName(new Uri(Containerd.Endpoint).AbsolutePath)!;
        Assert.Contains(MountTable.All, IsOfHost);
        try
        {
            await NodeAsync("pause");
            await TestCluster.EventuallyAsync(
                async () => (await File.ReadAllTextAsync($"/proc/{process}/stat")).Split(' ')[2] == "T",
                Patience,
                "the container hangs"
            );
            await NodeAsync("kill");

            Assert.Empty(new HostProcess(process, "", 0, false).Command());
            Assert.DoesNotContain(MountTable.All, IsOfHost);
            Assert.False(Directory.Exists(state));
            Assert.False(Directory.Exists(new Cgroup(Containerd.CgroupRoot).FolderOf("memory")));
        }
        finally
        {
            await NodeAsync("resume");
            await NodeAsync("start");
        }
        await SeenAsync("pod/app", "{.status.containerStatuses[0].restartCount}", "1");
        await ReadyAsync("app");

        bool IsOfHost(string mount) =>
            mount.StartsWith(state, StringComparison.Ordinal) || mount.StartsWith(Cluster.HostFolder(Worker), StringComparison.Ordinal);
    }

    private async Task NodeAsync(string verb) => (await Cluster.BallastAsync("node", verb, Worker)).MustSucceed();
}
