using System.Net;
using Ballast.Admin.Status;
using Ballast.ComponentBase.Serving;
using Ballast.Monitoring.Dashboard;
using Ballast.Monitoring.Dashboard.Content;
using Ballast.Monitoring.Dashboard.Sources;
using Ballast.Monitoring.Doctor;
using k8s.Models;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Monitoring.Tests.Dashboard;

/// <summary>The dashboard of three healthy control planes. A test supplies what probes and watches would report.</summary>
internal sealed class SampleDashboard : IAsyncDisposable
{
    public const string Password = "correct horse battery staple";

    private static readonly string[] Names = ["cp1", "cp2", "cp3"];

    private readonly DashboardHandler _handler;
    private WebApplication? _server;

    public SampleDashboard() =>
        _handler = new(() => IsSilent ? null : Current, new(Password, TimeProvider.System), new StampClock(this), CancellationToken.None);

    public bool IsSilent { get; set; }

    /// <summary>The time that messages say they were sent at.</summary>
    public Func<DateTimeOffset> Stamp { get; set; } = TimeProvider.System.GetUtcNow;

    /// <summary>When the survey was made, and the page.</summary>
    public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch;

    public Probes Probes { get; } = new(TimeProvider.System, () => { });

    public Watches Watches { get; } = new("", TimeProvider.System, NullLogger.Instance);

    public ClusterStatus Survey { get; set; } =
        new("production", "stacked", "https://api.test:6443", "")
        {
            Hosts =
            [
                .. Names.Select(
                    (name, i) =>
                        new HostStatus(name, "control-plane", $"10.0.0.{i}", "zone", "running", "Ready")
                        {
                            Components = [.. Instance.Components.Select(c => new ComponentStatus(c, 0, "running", 0))],
                        }
                ),
            ],
            Etcd =
            [
                .. Names.Select((name, i) => new EtcdMemberStatus(name, $"https://10.0.0.{i}:2379", true, i == 0, 100 - i, 1 << 20, "")),
            ],
            Backends = [.. Names.Select((_, i) => new BackendStatus($"10.0.0.{i}:6443", "Ready", 1))],
            Leaders = [new("kube-scheduler", "cp2_a", DateTimeOffset.UnixEpoch, 0)],
        };

    public Page Current =>
        Page.Of(
            new(Survey, LiveStatus.Of(Survey, Probes, Watches))
            {
                SurveyedAt = Now,
                Endpoint = Answer.Ok,
                Drills = Watches.Drills,
                Events = Watches.Events.All,
            },
            new(Distribution.Ballast, " --name production", IsLocal: true),
            Now
        );

    public static Corev1Event Warning(string ns, string text) =>
        new()
        {
            Metadata = new()
            {
                NamespaceProperty = ns,
                GenerateName = "event",
                Uid = $"{Guid.NewGuid()}",
            },
            InvolvedObject = new() { Name = text },
            Type = "Warning",
            Reason = text,
            Message = text,
        };

    public void Lose(string host)
    {
        foreach (var target in Probes.TargetsOf(Survey).Where(t => t.Host == host))
            Probes.Answers[(host, target.Name)] = Answer.None;
    }

    public async Task<Uri> ServeAsync()
    {
        var certificate = SelfSignedCertificate.Create("test", IPAddress.Loopback, TimeProvider.System);
        _server = new SecureServing(IPAddress.Loopback, 0, () => certificate).Build(NullLoggerFactory.Instance, _handler.HandleAsync);
        await _server.StartAsync(TestContext.Current.CancellationToken);
        return new(_server.Urls.Single());
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await _server.DisposeAsync();
        _handler.Dispose();
    }

    private sealed class StampClock(SampleDashboard dashboard) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => dashboard.Stamp();
    }
}
