using System.Net;
using System.Text.Json;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Status;
using Ballast.ApiMachinery.Serialization;
using Ballast.Apply.Agent;
using Ballast.Apply.Machines;
using Ballast.Apply.Operations;
using Ballast.Apply.Ssh;
using Ballast.Monitoring.Doctor;

namespace Ballast.Apply.Tests.Operations;

/// <summary>How the answers of several hosts become one. No host is connected.</summary>
public sealed class MachineStatusTests : IAsyncLifetime
{
    private Machine[] _hosts = [];

    [Fact]
    public void The_status_of_an_older_build_has_no_notes() =>
        Assert.Empty(JsonCodec.Web.Deserialize<ClusterStatus>("""{"name":"prod","problems":[]}""")!.Notes);

    [Fact]
    public void The_picture_is_that_of_the_control_plane_that_sees_most_and_no_problem_is_lost()
    {
        var merged = MachineStatus.Merge(
            [
                Answer(0, Status(-1, "cp1 is down", "no quorum")),
                Answer(1, Status(0, "cp1 is down")),
                new(_hosts[2], null, new SshException(SshFailure.Unreachable, "cp3 does not answer")),
                Answer(3, new ClusterStatus("w1", "", "", "") { Problems = ["the disk is full"] }),
            ],
            " -f c.yaml"
        );

        Assert.Equal(0, merged.Budget.MayFail);
        Assert.Equal(
            [
                "cp3 does not answer",
                "w1 is in the file, but not in the cluster; try: ballast apply -f c.yaml",
                "cp1 is down",
                "seen on cp1: no quorum",
                "seen on w1: the disk is full",
            ],
            merged.Problems
        );
    }

    [Fact]
    public void A_host_whose_SSH_and_etcd_are_both_silent_is_unreachable_whatever_its_Node_says()
    {
        var seen = Status(0);
        var member = EtcdMemberStatus.Unavailable(seen.Hosts[2].Name, new("https://10.0.0.3:2379"), "refused");
        var off = new SshException(SshFailure.Unreachable, "it does not answer");

        var merged = MachineStatus.Merge(
            [Answer(0, seen with { Etcd = [member] }), new(_hosts[1], null, off), new(_hosts[2], null, off)],
            ""
        );

        Assert.Equal([member.Name], merged.Hosts.Where(host => host.State == HostStatus.Unreachable).Select(host => host.Name));
    }

    [Fact]
    public void Apply_does_not_take_a_cluster_for_healthy_that_is_short_of_API_servers()
    {
        var status = Status(0) with { Budget = FailureBudget.None with { Parts = [new("kube-apiserver", 3, 1, 0, "")] } };
        Assert.Equal(["kube-apiserver: only 1 of 3 are healthy"], AwaitHealth.ProblemsOf(status));
    }

    [Fact]
    public void A_degraded_component_does_not_fail_an_apply()
    {
        var audit = new Problem(HealthChecks.ControlPlanes, "kube-apiserver@cp1 cannot write to the audit log") { IsDegradation = true };
        var status = Status(0) with { Observed = [audit], Problems = [audit.Sentence, "node w1 is NotReady"] };
        Assert.Equal(["node w1 is NotReady"], AwaitHealth.ProblemsOf(status));
    }

    [Fact]
    public void Without_a_control_plane_every_reason_is_given()
    {
        var none = Assert.Throws<ClusterException>(() =>
            MachineStatus.Merge(
                [
                    new(_hosts[0], null, new IOException("cp1 is off")),
                    new(_hosts[1], null, new ClusterException("cp2: no API") { Hint = "look" }),
                    Answer(3, new ClusterStatus("w1", "", "", "")),
                ],
                ""
            )
        );

        Assert.Equal("no control plane can tell:\n  cp1 is off\n  cp2: no API; try: look", none.Message);
    }

    [Fact]
    public void A_warning_of_one_control_plane_outweighs_the_others_and_what_one_cannot_see_another_may()
    {
        var merged = MachineStatus.Merge(
            [
                Answer(
                    0,
                    Diagnosis(
                        ("certificates", Severity.Ok, "valid"),
                        ("backups", Severity.Unknown, "unseen"),
                        ("etcd", Severity.Ok, "3 ms")
                    )
                ),
                Answer(
                    1,
                    Diagnosis(
                        ("certificates", Severity.Warning, "expired"),
                        ("backups", Severity.Ok, "fresh"),
                        ("etcd", Severity.Ok, "4 ms")
                    )
                ),
            ],
            [new(_hosts[3], null, new IOException("w1 is off"))]
        );

        Assert.Equal(
            ["certificates: expired", "ssh: w1 is off", "backups: fresh", "etcd: 3 ms"],
            merged.Findings.Select(f => $"{f.Check}: {f.Summary}")
        );
    }

    [Fact]
    public void Certificates_count_as_checked_only_if_every_host_has_answered()
    {
        HostAnswer<Diagnosis>[] views =
        [
            Answer(0, Diagnosis(("certificates", Severity.Unknown, "certificate files on other machines were not checked"))),
        ];

        Assert.Equal(Severity.Ok, With(Answer(3, new ClusterStatus("w1", "", "", ""))));
        Assert.Equal(Severity.Unknown, With(new(_hosts[3], null, new IOException("w1 is off"))));

        Severity With(HostAnswer<ClusterStatus> worker) =>
            MachineStatus.Merge(views, [worker]).Findings.Single(f => f.Check == "certificates").Severity;
    }

    [Theory]
    [InlineData("✓ Step\nballast etcd replace: it is healthy\n  try: ballast status\n", 2, "cp1: it is healthy", "on cp1: ballast status")]
    [InlineData(
        "ballast status: unknown flag \"--this-host\"\nSee 'ballast status --help'.\n",
        1,
        "cp1 has a build of Ballast that is too old for this",
        "upgrade it with ballast apply"
    )]
    [InlineData("Unhandled exception. Boom\n   at Main\n", 1, "cp1: ballast has ended with exit code 2: Unhandled exception. Boom", null)]
    public void A_hosts_failure_keeps_its_sentence_hint_and_exit_code(string error, int code, string message, string? hint)
    {
        var failure = _hosts[0].Ballast.Failure(new(new(2, "", error)));

        Assert.Equal((message, hint, code), (failure.Message, failure.Hint, failure.ExitCode));
    }

    public async ValueTask InitializeAsync() =>
        _hosts = await Task.WhenAll(
            "cp1 cp2 cp3 w1"
                .Split(' ')
                .Select(
                    (name, i) =>
                        Machine.CreateAsync(
                            new()
                            {
                                Name = name,
                                Address = IPAddress.Parse($"127.0.0.{i + 1}"),
                                Role = i < 3 ? ClusterFileRole.ControlPlane : ClusterFileRole.Worker,
                                Ssh = new("127.0.0.1"),
                            },
                            new() { ConfigFile = "/dev/null" },
                            (_, _) => { },
                            TestContext.Current.CancellationToken
                        )
                )
        );

    public async ValueTask DisposeAsync() => await Task.WhenAll(_hosts.Select(host => host.DisposeAsync().AsTask()));

    private HostAnswer<T> Answer<T>(int host, T value) => new(_hosts[host], value, null);

    /// <summary>The budget comes through JSON, as it does from a host.</summary>
    private ClusterStatus Status(int mayFail, params string[] problems) =>
        new("prod", "stacked", "", "")
        {
            Hosts = [.. _hosts[..3].Select(host => new HostStatus(host.Name, "control-plane", $"{host.Entry.Address}", "", "running", ""))],
            Budget = JsonSerializer.Deserialize<FailureBudget>(
                $$"""{"parts": [], "losses": [], "mayFail": {{mayFail}}}""",
                JsonSerializerOptions.Web
            )!,
            Problems = problems,
        };

    private static Diagnosis Diagnosis(params (string Check, Severity Severity, string Summary)[] findings) =>
        new("", "", null, [.. findings.Select(f => new Finding(f.Severity, f.Summary) { Check = f.Check })]);
}
