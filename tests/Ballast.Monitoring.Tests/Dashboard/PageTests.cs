using Ballast.Admin.Status;
using Ballast.Client.Remediation;
using Ballast.Monitoring.Dashboard.Content;
using Ballast.Monitoring.Dashboard.Sources;
using Ballast.Testing;
using Ballast.Testing.Api;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Monitoring.Tests.Dashboard;

public sealed class PageTests : IAsyncDisposable
{
    private readonly SampleDashboard _dashboard = new();

    private Item[] this[string section] => _dashboard.Current.Sections[section];

    public ValueTask DisposeAsync() => _dashboard.DisposeAsync();

    [Fact]
    public void Probes_move_the_budget_before_any_survey_does()
    {
        Assert.Equal(("1", Health.Ok), (this["budget"][0].Text, this["budget"][0].Health));
        _dashboard.Lose("cp1");
        Assert.Equal(("0", Health.Warning), (this["budget"][0].Text, this["budget"][0].Health));
        Assert.Equal("ballast node start cp1 --name production", Assert.Single(this["problems"]).Help[0].Command);
        Assert.Equal(["unreachable", "must not fail", "must not fail"], this["planes"].Select(h => h.Text));
        _dashboard.Lose("cp2");
        Assert.Equal(("-1", "etcd has no quorum, so writes are refused."), (this["budget"][0].Text, this["budget"][0].Note));
        Assert.DoesNotContain(this["planes"].SelectMany(h => h.Children!), c => c.Leads);
    }

    [Fact]
    public void A_cut_link_uses_up_the_budget()
    {
        foreach (var (member, other) in new[] { ("cp2", "cp3"), ("cp3", "cp2") })
            (_dashboard.Probes.Answers[(member, "etcd")], _dashboard.Probes.CutLinks[member]) = (Answer.Ok, [other]);
        Assert.Equal(["must not fail", "degraded", "degraded"], this["planes"].Select(h => h.Text));
        Assert.Equal(("0", "etcd: cannot reach cp3"), (this["budget"][0].Text, this["problems"][0].Note));
    }

    [Fact]
    public void A_server_that_the_load_balancer_avoids_does_not_count()
    {
        _dashboard.Probes.Answers[("cp1", Probes.Readiness)] = Answer.Ok;
        _dashboard.Survey = _dashboard.Survey with { Backends = [.. _dashboard.Survey.Backends.Select(b => b with { State = "Down" })] };
        Assert.Equal("No API server is ready.", this["budget"][0].Note);
        Assert.Equal(Health.Warning, this["endpoint"][0].Health);
    }

    [Fact]
    public void Components_without_a_port_do_not_wait_for_a_survey()
    {
        var worker = new HostStatus("w1", "worker", "10.1.0.1", "", "running", "Ready")
        {
            Missing = ["kube-proxy"],
            Components =
            [
                new("containerd", int.MaxValue, "running", 0),
                new("kubelet", Environment.ProcessId, "running", 0),
                new("load-balancer", 0, "running", 0),
            ],
        };
        _dashboard.Survey = _dashboard.Survey with { Hosts = [.. _dashboard.Survey.Hosts, worker] };
        _dashboard.Probes.CheckProcesses(_dashboard.Survey);
        _dashboard.Watches.Pods["load-balancer-w1"] = "waiting";
        Assert.Equal("containerd: not running, kube-proxy: not running, load-balancer: waiting", Assert.Single(this["problems"]).Note);
    }

    [Fact]
    public void A_problem_that_only_the_survey_sees_needs_attention()
    {
        _dashboard.Survey = _dashboard.Survey with { Problems = ["a restore is unfinished"] };
        Assert.Equal(("a restore is unfinished", Health.Warning), (Assert.Single(this["problems"]).Label, this["budget"][0].Health));
    }

    [Fact]
    public void A_host_that_died_before_the_start_is_not_believed_to_be_Ready()
    {
        _dashboard.Survey = _dashboard.Survey with { Etcd = [.. _dashboard.Survey.Etcd.Select(m => m with { Healthy = false })] };
        _dashboard.Probes.Answers[("cp3", "kubelet")] = Answer.Ok;
        Assert.Equal(["unreachable", "unreachable", "degraded"], this["planes"].Select(h => h.Text));
    }

    [Fact]
    public void Everything_leads_to_a_command() =>
        Assert.All(_dashboard.Current.Sections.Values.SelectMany(s => s).SelectMany(i => (i.Children ?? []).Append(i)), i =>
            Assert.NotEmpty(i.Help)
        );

    [Fact]
    public void Among_thousands_of_workers_the_broken_one_is_shown()
    {
        var workers = Enumerable.Range(0, 5000).Select(i => new HostStatus($"w{i}", "worker", "10.1.0.1", "", "running", "Ready"));
        _dashboard.Survey = _dashboard.Survey with { Hosts = [.. _dashboard.Survey.Hosts, .. workers] };
        _dashboard.Watches.Nodes["w4000"] = "NotReady";
        Assert.Equal("w4000", Assert.Single(this["problems"]).Label);
        Assert.Equal("4976 more workers", this["workers"][^1].Label);
        Assert.DoesNotContain(Probes.TargetsOf(_dashboard.Survey), t => t.Host.StartsWith('w'));
    }

    [Fact]
    public void A_pause_and_a_used_up_limit_need_attention_and_an_action_does_not()
    {
        var kind = RemediationKind.EtcdMemberReplacement;
        var action = new RemediationAction(kind.Name, "cp1", "its data is lost", _dashboard.Now);
        Show(new(null, [action], new Dictionary<string, long>()));
        Assert.Equal(("cp1", kind.Name), (Assert.Single(this["remediations"]).Label, this["remediations"][0].Note));
        Assert.Empty(this["problems"]);
        Show(new(new(null, "new switches"), [.. Enumerable.Repeat(action, kind.Limit)], new Dictionary<string, long>()));
        Assert.Equal(["paused (new switches)", "has reached its limit"], this["problems"].Select(item => item.Note));
        Assert.Equal("ballast remediation resume --name production", this["problems"][0].Help[0].Command);

        void Show(RemediationLog log) =>
            _dashboard.Survey = _dashboard.Survey with { Remediation = RemediationStatus.Of(log, _dashboard.Now) };
    }

    [Fact]
    public async Task A_flood_of_hostile_events_displaces_nothing_and_reaches_no_command()
    {
        using var server = new InMemoryApiServer();
        using var api = server.CreateClient();
        using var stop = new CancellationTokenSource();
        var following = _dashboard.Watches.FollowAllAsync(api, stop.Token);
        await api.Resources<Corev1Event>().CreateAsync(SampleDashboard.Warning("kube-system", "backup"), stop.Token);
        await new LastDrill("quorum-lost", false, DateTimeOffset.UnixEpoch, "too slow").SaveAsync(api, stop.Token);
        await Eventually.TrueAsync(() => this["events"].Length == 1 && this["drills"][0].Label == "quorum-lost");
        await stop.CancelAsync();
        await following;

        for (var i = 0; i < 100; i++)
            _dashboard.Watches.Events.Add(SampleDashboard.Warning("shop", "$(reboot)" + new string('x', 5000)), DateTimeOffset.MaxValue);
        Assert.Equal((7, "kube-system/backup"), (this["events"].Length, this["events"][^1].Label));
        Assert.EndsWith("=NAME", this["events"][0].Help[0].Command, StringComparison.Ordinal);
        Assert.InRange(this["events"][0].Note!.Length, 500, 1100);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Silence_is_a_failure_only_of_what_has_answered_before(bool answeredBefore)
    {
        var time = new FakeTimeProvider();
        var probes = new Probes(time, () => { });
        if (answeredBefore)
            probes.Answers[("cp1", "kubelet")] = Answer.Ok;
        using var stop = new CancellationTokenSource();
        var asked = 0;
        var probing = probes.ProbeAsync(new("cp1", "kubelet", new("https://cp1")), HangAsync, stop.Token);
        await Eventually.TrueAsync(() =>
        {
            time.Advance(Probes.Interval);
            return Volatile.Read(ref asked) > 1;
        });
        Assert.Equal(answeredBefore ? [Answer.None] : [], probes.Answers.Values);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => probing);

        Task<Answer> HangAsync(CancellationToken limit)
        {
            Interlocked.Increment(ref asked);
            return new TaskCompletionSource<Answer>().Task.WaitAsync(limit);
        }
    }

    [Fact]
    public async Task An_answer_from_before_a_freeze_is_outdated_until_the_next_one()
    {
        var time = new FakeTimeProvider();
        var probes = new Probes(time, () => { });
        using var stop = new CancellationTokenSource();
        var freeze = TimeSpan.FromMinutes(1);
        var probing = probes.ProbeAsync(new("cp1", "kubelet", new("https://cp1")), AnswerAsync, stop.Token);
        Assert.True(probes.AreOutdated);

        freeze = TimeSpan.Zero;
        time.Advance(Probes.Interval);
        await Eventually.TrueAsync(() => !probes.AreOutdated);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => probing);

        Task<Answer> AnswerAsync(CancellationToken limit)
        {
            time.Advance(freeze);
            return Task.FromResult(Answer.Ok);
        }
    }

    [Fact]
    public void A_restart_leaves_a_gap_in_the_traffic()
    {
        var traffic = new[] { (100, 0), (140, 10), (5, 0), (10, 0) }.Aggregate(Traffic.None, (before, counts) =>
            before.After(
                [new("", """{code="200",resource="pods"}""", counts.Item1), new("", """{code="503",resource="pods"}""", counts.Item2)],
                TimeSpan.FromSeconds(5)
            )
        );
        Assert.Equal([null, new Rate(10, 2), null, new Rate(1, 0)], traffic.Rates);
    }
}
