using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;
using k8s.Models;

namespace Ballast.Admin.Tests.Setup;

public sealed class NodeMarksTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task What_leaves_the_file_leaves_the_node_and_the_marks_of_others_stay()
    {
        await using var etcd = await EtcdCluster.StartAsync();
        await using var server = await TestApiServer.StartAsync(etcd);
        using var api = ClientFactory.Create(server.KubeconfigPath, "test");
        var node = new V1Node
        {
            Metadata = new()
            {
                Name = "cp",
                Labels = new Dictionary<string, string> { ["theirs"] = "x" },
            },
            Spec = new() { Taints = [Taint("theirs"), Taint(NodeRoles.ControlPlaneLabel)] },
        };
        await api.Resources<V1Node>().CreateAsync(node, Cancel);
        var plain = new ClusterFileHost
        {
            Address = IPAddress.Loopback,
            Ssh = new("cp"),
            Role = ClusterFileRole.ControlPlane,
        };
        var marked = plain with
        {
            Labels = new Dictionary<string, string> { ["disk"] = "ssd" },
            Taints = [Taint("gpu")],
        };

        Assert.Empty(await NodeMarks.ApplyAsync(api, "cp", plain, Cancel));
        Assert.Equal(
            ["label disk=ssd", "taint gpu:NoSchedule", $"taint {NodeRoles.ControlPlaneLabel}:NoSchedule-"],
            await NodeMarks.ApplyAsync(api, "cp", marked, Cancel)
        );
        Assert.Empty(await NodeMarks.ApplyAsync(api, "cp", marked, Cancel));
        await NodeMarks.ApplyAsync(api, "cp", plain, Cancel);

        var (labels, taints) = NodeMarks.Of(await api.Resources<V1Node>().GetAsync(null, "cp", Cancel));
        Assert.Equal(["theirs"], labels.Keys);
        Assert.Equal(["theirs", NodeRoles.ControlPlaneLabel], taints.Select(taint => taint.Key));
    }

    private static V1Taint Taint(string key) => new() { Key = key, Effect = "NoSchedule" };
}
