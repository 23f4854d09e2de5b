using Ballast.Admin.Status;

namespace Ballast.Admin.Tests.Status;

public sealed class FailureBudgetTests
{
    [Theory]
    [InlineData(1, 0, 0, "No control-plane host may fail. Losing load-balancer or control-plane-1 would be an outage.")]
    [InlineData(3, 0, 1, "Any one control-plane host may fail. Losing load-balancer would be an outage.")]
    [InlineData(3, 2, -1, "etcd has no quorum, so writes are refused.")]
    [InlineData(5, 0, 2, "Any 2 control-plane hosts may fail. Losing load-balancer would be an outage.")]
    public void The_budget_is_one_number(int controlPlanes, int lost, int mayFail, string summary)
    {
        var budget = FailureBudget.Of(
            Enumerable.Range(1, lost).Select(i => $"control-plane-{i}").Aggregate(Cluster(controlPlanes), Without)
        );
        Assert.Equal((mayFail, summary), (budget.MayFail, budget.Summary));
    }

    [Fact]
    public void The_last_scheduler_is_a_single_point_of_failure()
    {
        var cluster = Cluster(controlPlanes: 3);
        var hosts = cluster.Hosts.Select(h =>
            h with
            {
                Components = [.. h.Components.Where(c => c.Name != "kube-scheduler" || h.Name == "control-plane-2")],
            }
        );
        var budget = FailureBudget.Of(cluster with { Hosts = [.. hosts] });
        Assert.Equal(0, budget.MayFail);
        Assert.Equal(["load-balancer", "control-plane-2"], budget.SinglePoints);
    }

    [Fact]
    public void So_is_the_last_control_plane_that_announces_the_endpoint()
    {
        var cluster = Cluster(controlPlanes: 3);
        var hosts = cluster.Hosts.Select(h =>
            h with
            {
                Components = [.. h.Components, new("bird", 0, h.Name == "control-plane-1" ? "waiting" : "running", 0)],
            }
        );
        HostProblem down = new("control-plane-2", "", "", "") { HasLostPeering = true };

        var budget = FailureBudget.Of(
            cluster with
            {
                Hosts = [.. hosts],
                VirtualAddress = new("", "") { Bgp = true },
                HostProblems = [down],
            }
        );

        Assert.Equal(((3, 1, 0), 0), (Part(budget, "BGP"), budget.MayFail));
        Assert.Equal(["load-balancer", "control-plane-3"], budget.SinglePoints);
    }

    [Fact]
    public void Three_stacked_control_planes_may_lose_one()
    {
        var budget = FailureBudget.Of(Cluster(controlPlanes: 3));
        Assert.Equal((3, 3, 1), Part(budget, "etcd"));
        Assert.Equal((3, 3, 2), Part(budget, "kube-apiserver"));
        Assert.Equal(
            new HostLoss(
                "control-plane-1",
                true,
                "etcd 2 of 3, quorum holds; API servers 2 of 3; the leader of kube-scheduler moves within 5 s"
            ),
            Loss(budget, "control-plane-1")
        );
        Assert.Equal(
            new HostLoss("control-plane-2", true, "etcd 2 of 3, quorum holds; API servers 2 of 3"),
            Loss(budget, "control-plane-2")
        );
        Assert.False(Loss(budget, "load-balancer").Survives);
        Assert.Equal("its pods have to wait: there is no other worker", Loss(budget, "worker-1").Effect);
    }

    [Fact]
    public void Without_a_quorum_no_pod_is_replaced()
    {
        var budget = FailureBudget.Of(Without(Without(Cluster(controlPlanes: 3), "control-plane-2"), "control-plane-3"));
        Assert.Equal("its pods are not replaced while etcd refuses writes", Loss(budget, "worker-1").Effect);
    }

    [Fact]
    public void With_one_lost_no_other_may_be()
    {
        var budget = FailureBudget.Of(Without(Cluster(controlPlanes: 3), "control-plane-3"));
        Assert.Equal((3, 2, 0), Part(budget, "etcd"));
        Assert.Equal((3, 2, 1), Part(budget, "kube-apiserver"));
        Assert.Equal(
            new HostLoss("control-plane-2", false, "etcd 1 of 3, quorum is lost (2 are needed): writes are refused; API servers 1 of 3"),
            Loss(budget, "control-plane-2")
        );
        Assert.Equal(new HostLoss("control-plane-3", true, "it is already lost"), Loss(budget, "control-plane-3"));
        Assert.True(Loss(budget, "worker-1").Survives);
    }

    [Fact]
    public void Without_a_quorum_nothing_may_fail_and_nothing_goes_on()
    {
        var budget = FailureBudget.Of(Without(Without(Cluster(controlPlanes: 3), "control-plane-3"), "control-plane-2"));
        Assert.Equal((3, 1, 0), Part(budget, "etcd"));
        Assert.Contains("no quorum", budget.Parts[0].Meaning, StringComparison.Ordinal);
        Assert.All(budget.Losses, l => Assert.False(l.Survives));
    }

    [Fact]
    public void Silent_members_are_no_quorum_if_the_one_that_answers_sees_no_leader()
    {
        var cluster = Cluster(controlPlanes: 3);
        var silent = cluster.Etcd.Skip(1).Select(m => m with { Healthy = false, Unknown = true });
        var led = cluster with { Etcd = [cluster.Etcd[0], .. silent] };
        var leaderless = cluster with
        {
            Etcd = [cluster.Etcd[0] with { Healthy = false, Error = "it sees no leader" }, .. led.Etcd.Skip(1)],
        };

        Assert.StartsWith("whether etcd has a quorum is unknown", FailureBudget.SizeOf(led).Problem, StringComparison.Ordinal);
        Assert.StartsWith(
            "etcd has no quorum: 2 of 3 members are silent",
            FailureBudget.SizeOf(leaderless).Problem,
            StringComparison.Ordinal
        );
        Assert.StartsWith("no quorum", FailureBudget.Of(leaderless).Parts[0].Meaning, StringComparison.Ordinal);
    }

    [Fact]
    public void Members_that_could_not_be_asked_in_time_are_not_lost()
    {
        var cluster = Cluster(controlPlanes: 3);
        var budget = FailureBudget.Of(cluster with { Etcd = [.. cluster.Etcd.Select(m => m with { Healthy = false, Unknown = true })] });
        Assert.Equal("2 are needed for a quorum, 3 could not be asked in time", budget.Parts[0].Meaning);
        Assert.StartsWith(
            "etcd 0 of 3, whether the quorum holds is unknown; ",
            Loss(budget, "control-plane-2").Effect,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void One_control_plane_is_everything()
    {
        var loss = Loss(FailureBudget.Of(Cluster(controlPlanes: 1)), "control-plane-1");
        Assert.Equal(
            new HostLoss(
                "control-plane-1",
                false,
                "etcd 0 of 1, quorum is lost (1 is needed): writes are refused; no API server is left; no kube-scheduler " + "is left"
            ),
            loss
        );
    }

    [Fact]
    public void Etcd_on_hosts_of_its_own_is_counted_there()
    {
        var stacked = Cluster(controlPlanes: 2);
        var budget = FailureBudget.Of(
            stacked with
            {
                Topology = "external",
                Hosts =
                [
                    .. stacked.Hosts,
                    .. Enumerable.Range(1, 3).Select(i => new HostStatus($"etcd-{i}", "etcd", $"127.0.9.{50 + i}", "", "running", "")),
                ],
                Etcd = [.. Enumerable.Range(1, 3).Select(i => new EtcdMemberStatus($"etcd-{i}", "", true, i == 1, 1, 1, ""))],
            }
        );
        Assert.Equal((3, 3, 1), Part(budget, "etcd"));
        Assert.Equal(new HostLoss("etcd-2", true, "etcd 2 of 3, quorum holds"), Loss(budget, "etcd-2"));
        Assert.Equal(new HostLoss("control-plane-2", true, "API servers 1 of 2"), Loss(budget, "control-plane-2"));
    }

    [Fact]
    public void A_server_that_is_not_ready_does_not_count()
    {
        var cluster = Cluster(controlPlanes: 3);
        var budget = FailureBudget.Of(
            cluster with
            {
                Backends =
                [
                    cluster.Backends[0],
                    cluster.Backends[1] with
                    {
                        State = "NotReady",
                    },
                    cluster.Backends[2] with
                    {
                        State = "Down",
                    },
                ],
            }
        );
        Assert.Equal((3, 1, 0), Part(budget, "kube-apiserver"));
        Assert.False(Loss(budget, "control-plane-1").Survives);
        Assert.True(Loss(budget, "control-plane-2").Survives);
    }

    [Fact]
    public void One_of_two_load_balancers_may_be_lost_where_the_other_can_take_the_address()
    {
        var two = Cluster(controlPlanes: 1) with
        {
            Hosts = [.. Cluster(controlPlanes: 1).Hosts.Skip(1), Front("load-balancer-1"), Front("load-balancer-2")],
        };
        var budget = FailureBudget.Of(two);
        Assert.Equal((2, 2, 1), Part(budget, "load balancer"));
        Assert.True(Loss(budget, "load-balancer-1").Survives);

        // One that nobody has take the address leads no client.
        budget = FailureBudget.Of(
            two with
            {
                Hosts = [.. two.Hosts.Select(h => h.Name == "load-balancer-2" ? h with { Components = [] } : h)],
            }
        );
        Assert.Equal((2, 1, 0), Part(budget, "load balancer"));
        Assert.False(Loss(budget, "load-balancer-1").Survives);
        Assert.True(Loss(budget, "load-balancer-2").Survives);

        static HostStatus Front(string name) =>
            new(name, "load-balancer", "10.214.9.2", "", "running", "")
            {
                Components = [new("load-balancer", 1, "running", 1), new("virtual-address", 2, "running", 1)],
            };
    }

    private static (int, int, int) Part(FailureBudget budget, string name)
    {
        var part = budget.Parts.Single(p => p.Name == name);
        return (part.Members, part.Healthy, part.MayFail);
    }

    private static HostLoss Loss(FailureBudget budget, string host) => budget.Losses.Single(l => l.Host == host);

    internal static ClusterStatus Cluster(int controlPlanes) =>
        new("test", "stacked", "https://127.0.9.1:6443", "")
        {
            Hosts =
            [
                new("load-balancer", "load-balancer", "127.0.9.1", "", "running", ""),
                .. Enumerable
                    .Range(1, controlPlanes)
                    .Select(i => new HostStatus($"control-plane-{i}", "control-plane", $"127.0.9.{10 + i}", "", "running", "Ready")
                    {
                        Components =
                        [
                            .. new[] { "kube-apiserver", "kube-controller-manager", "kube-scheduler" }.Select(c => new ComponentStatus(
                                c,
                                1,
                                "running",
                                1
                            )),
                        ],
                    }),
                new("worker-1", "worker", "127.0.9.101", "", "running", "Ready"),
            ],
            Leaders = [new("kube-scheduler", "control-plane-1_abc", null, 0)],
            Etcd =
            [
                .. Enumerable.Range(1, controlPlanes).Select(i => new EtcdMemberStatus($"control-plane-{i}", "", true, i == 1, 1, 1, "")),
            ],
            Backends = [.. Enumerable.Range(1, controlPlanes).Select(i => new BackendStatus($"127.0.9.{10 + i}:6443", "Ready", 1))],
        };

    private static ClusterStatus Without(ClusterStatus status, string host) =>
        status with
        {
            Hosts = [.. status.Hosts.Select(h => h.Name == host ? h with { State = "stopped", Components = [] } : h)],
            Etcd = [.. status.Etcd.Select(m => m.Name == host ? m with { Healthy = false } : m)],
            Backends =
            [
                .. status.Backends.Select(b =>
                    b.Address == status.Hosts.Single(h => h.Name == host).Address + ":6443" ? b with { State = "Down" } : b
                ),
            ],
        };
}
