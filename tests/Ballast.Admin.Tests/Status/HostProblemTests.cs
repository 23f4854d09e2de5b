using System.Net;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Status;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.Etcd;
using Ballast.Testing.Etcd;
using k8s.Models;

namespace Ballast.Admin.Tests.Status;

/// <summary>What is wrong although every Node is Ready, and every member that is known answers.</summary>
public sealed class HostProblemTests
{
    private static readonly DateTime Now = new(2026, 3, 1, 12, 0, 0, DateTimeKind.Utc);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Members_come_from_etcd_whoever_was_expected()
    {
        await using var cluster = await EtcdCluster.StartAsync(3);
        using var etcd = cluster.CreateClient();
        await new EtcdMembership(etcd, TimeProvider.System).AddAsync("http://127.0.0.1:9", Cancel);
        var leader = await cluster.LeaderAsync(Cancel);
        var dead = cluster.Members.First(m => m != leader);
        await dead.KillAsync();
        EtcdMemberStatus[] expected =
        [
            EtcdMemberStatus.Unavailable("removed", new("http://127.0.0.1:7"), "it does not answer"),
            await EtcdMemberStatus.AskAsync(etcd, leader.Name, leader.ClientUrl, TimeProvider.System, Cancel),
        ];

        var survey = await EtcdSurvey.TakeAsync(expected, Connect, isExternal: false, TimeProvider.System, Cancel);

        Assert.Equal(cluster.Members.Select(m => (m.Name, m != dead)), survey.Voters.Select(m => (m.Name, m.Healthy)));
        Assert.Equal(
            ["the etcd member http://127.0.0.1:9 has no vote", "removed has no etcd member"],
            survey.Problems(["removed", leader.Name], "").Select(p => p.Summary)
        );

        // Of an external etcd, the URL that is silent may be another name of a member.
        var external = await EtcdSurvey.TakeAsync(expected, Connect, isExternal: true, TimeProvider.System, Cancel);
        Assert.Equal(3, external.Voters.Count);

        static EtcdClient Connect(IReadOnlyList<Uri> urls) => new(new([.. urls]), TimeProvider.System);
    }

    [Fact]
    public void A_control_plane_is_one_without_its_node_and_without_its_label()
    {
        string[] names = ["cp1", "cp2", "cp3"];
        var members = names.Select(n => new EtcdMemberStatus(n, $"https://{n}:2379", true, false, 1, 1, "") { Version = "3.5.16" });
        string[] components = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"];
        List<V1Pod> pods = [.. components.Select(c => Pod(c, "cp1")), .. components.SkipLast(1).Select(c => Pod(c, "cp2"))];

        var hosts = HostsOfApi.HostsOf(new("cp1", IPAddress.Loopback, new("/")), [Node("cp1"), Node("cp2"), Node("w1")], pods, members);

        Assert.Equal(names, hosts.Where(h => h.Role == "control-plane").Select(h => h.Name));
        Assert.Equal(["kube-scheduler@cp2 has no pod", "node cp3 is not registered"], hosts.SelectMany(HostsOfApi.ProblemsOf));
    }

    [Fact]
    public void Nodes_that_the_control_plane_does_not_hear_are_one_problem()
    {
        V1Node[] nodes = [Node("w1"), Node("w2"), Node("w3")];
        Assert.Empty(NodeProblems.OfUnheard(nodes));
        foreach (var node in nodes[1..])
            node.Status.Conditions =
            [
                new()
                {
                    Type = "Ready",
                    Status = "Unknown",
                    Reason = "NodeNotHeard",
                },
            ];
        Assert.Equal("w2, w3", Assert.Single(NodeProblems.OfUnheard(nodes)).Evidence);
    }

    [Theory]
    [InlineData("DiskPressure", "True", "node w1 is short of disk space")]
    [InlineData("StaticPodIgnored", "True", "node w1 ignores a manifest")]
    [InlineData("PodSandboxFailing", "True", "node w1 cannot start pods, and gets no new ones")]
    [InlineData("PodSyncFailing", "True", "node w1 cannot bring pods up to date")]
    [InlineData("DiskPressure", "False", null)]
    [InlineData("example.com/Fine", "True", null)]
    public void A_Ready_node_can_have_a_condition_against_it(string type, string status, string? summary)
    {
        var node = Node("w1");
        node.Status.Conditions.Add(new() { Type = type, Status = status });
        Assert.Equal(summary, NodeProblems.Of(node).SingleOrDefault()?.Summary);
    }

    [Theory]
    [InlineData(true, 1, 3, 5)]
    [InlineData(false, 1, 3)]
    [InlineData(false, 1, 3, 600)]
    [InlineData(false, 20, 22, 24)]
    public void A_kubelet_elsewhere_crashes_while_it_starts_again_and_again(bool crashes, params int[] secondsAgo) =>
        Assert.Equal(crashes, NodeProblems.OfStarts(Node("w1"), secondsAgo.Select(s => Now.AddSeconds(-s)), Now) is not null);

    [Theory]
    [InlineData(12, false)]
    [InlineData(25, true)]
    public void It_is_silent_long_before_its_node_is_marked(int secondsAgo, bool isSilent)
    {
        var lease = new V1Lease { Metadata = new() { ManagedFields = [new() { Time = Now.AddSeconds(-secondsAgo) }] } };
        Assert.Equal(isSilent, NodeProblems.OfHeartbeat(Node("w1"), lease, Now) is not null);
    }

    [Theory]
    [InlineData(0, 64, true)]
    [InlineData(300, 8_000, true)]
    [InlineData(500, 8_000, false)]
    [InlineData(2_000, 1_000_000, false)]
    [InlineData(0, 0, false)]
    public void A_disk_is_full_by_its_share_unless_much_is_left(long availableMi, long sizeMi, bool isFull) =>
        Assert.Equal(isFull, DiskProblems.ProblemOf("a", "/", new(sizeMi << 20, 0, availableMi << 20, 0, 0), 0) is not null);

    [Theory]
    [InlineData(0, 100, "the disk of /data on a has no inodes left for new files")]
    [InlineData(500, 100, "the disk of /data on a has hardly any inodes left for new files")]
    [InlineData(50_000, 3_000, "the disk of /data on a has no room for a second copy of etcd's 3000Mi")]
    [InlineData(50_000, 100, null)]
    public void A_disk_that_is_not_full_can_still_be_of_no_use(long freeInodes, long databaseMi, string? problem)
    {
        var disk = new DiskUsage(8_000L << 20, 6_000L << 20, 2_000L << 20, 500_000, freeInodes);

        Assert.Equal(problem, DiskProblems.ProblemOf("a", "/data", disk, databaseMi << 20)?.Summary);
    }

    [Theory]
    [InlineData(79, null)]
    [InlineData(90, "90Mi of 100Mi, and about 70Mi are secrets in ci from \"Helm\"")]
    public void Stored_objects_are_judged_by_the_smallest_control_plane(long storedMi, string? evidence)
    {
        MetricSample stored = new("ballast_stored_bytes", "", storedMi << 20);
        MetricSample writer = new("ballast_largest_writer_bytes", """{resource="secrets",namespace="ci",manager="Helm"}""", 70 << 20);
        MetricSample[] large = [stored, new("ballast_stored_capacity_bytes", "", 1000 << 20)];
        MetricSample[] small = [stored, new("ballast_stored_capacity_bytes", "", 100 << 20), writer];
        MetricSample[] ofOlderRelease = [];

        Assert.Equal(evidence, StoredObjects.ProblemAmong([large, ofOlderRelease, small], "")?.Evidence);
    }

    [Fact]
    public void Of_several_failing_tasks_the_one_with_the_given_cause_is_named()
    {
        var watch = new MetricSample("ballast_degraded", """{task="watch pods",cause="forbidden"}""", 1);
        var fence = new MetricSample("ballast_degraded", """{task="fence nodes",cause="not YAML"}""", 1);

        Assert.Equal("forbidden", DegradedComponents.ProblemOf("kube-controller-manager", "cp1", [watch], "")?.Evidence);
        Assert.Equal("fence nodes: not YAML", DegradedComponents.ProblemOf("kube-controller-manager", "cp1", [watch, fence], "")?.Evidence);
    }

    [Fact]
    public void What_a_quarantine_refuses_is_no_problem_and_hides_no_other()
    {
        const string Refusal = $"ValidatingAdmissionPolicy 'ballast-quarantine' denied request: {Admin.Setup.Quarantine.Reason}";
        var bind = new MetricSample("ballast_degraded", $$"""{task="bind pods",cause="{{Refusal}}"}""", 1);
        var watch = new MetricSample("ballast_degraded", """{task="watch pods",cause="forbidden"}""", 1);

        Assert.Null(DegradedComponents.ProblemOf("kube-scheduler", "cp1", [bind], ""));
        Assert.Equal("forbidden", DegradedComponents.ProblemOf("kube-scheduler", "cp1", [bind, watch], "")?.Evidence);
    }

    [Fact]
    public async Task The_own_disk_of_etcd_is_named_when_it_is_full()
    {
        using var folder = new TemporaryFolder();
        var paths = new HostPaths(folder.Path);
        Directory.CreateDirectory(paths.EtcdData);
        Assert.Null((await new ProcessSpec("mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", paths.EtcdData).RunAsync(Cancel)).Failure);
        try
        {
            var full = $"the disk of {paths.EtcdData} on cp1 is full";
            Assert.DoesNotContain(await LocalProblems.OfAsync([("cp1", paths)], "", TimeProvider.System, Cancel), p => p.Summary == full);
            await File.WriteAllBytesAsync(Path.Combine(paths.EtcdData, "db"), new byte[4 << 20], Cancel);
            Assert.Contains(await LocalProblems.OfAsync([("cp1", paths)], "", TimeProvider.System, Cancel), p => p.Summary == full);
        }
        finally
        {
            new ProcessSpec("umount", paths.EtcdData).Run();
        }
    }

    private static V1Node Node(string name) =>
        new()
        {
            Metadata = new() { Name = name },
            Status = new() { Conditions = [new() { Type = "Ready", Status = "True" }] },
        };

    private static V1Pod Pod(string component, string node) =>
        new()
        {
            Metadata = new() { Labels = new Dictionary<string, string> { ["component"] = component } },
            Spec = new() { NodeName = node },
            Status = new() { Conditions = [new() { Type = "Ready", Status = "True" }] },
        };
}
