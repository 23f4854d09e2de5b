using System.Diagnostics;
using System.Net;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.ComponentBase.Linux;
using Ballast.Monitoring.Prometheus;
using Ballast.Testing.Commands;

namespace Ballast.Monitoring.Tests.Prometheus;

/// <summary>Receivers, judged by Alertmanager's own amtool.</summary>
public sealed class AlertmanagerTests : IDisposable
{
    private const string Route = "route: {receiver: a}\n";

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("severity=critical", "on-call")]
    [InlineData("severity=info", "nobody")]
    [InlineData("alertname=Watchdog", "heartbeat")]
    public async Task An_alert_finds_its_receiver(string label, string receiver)
    {
        Write("url", "https://pager.example/hook\n");
        Write("password", "*a: #b\n");
        var text = Render(
            "webhookFile: url, heartbeatFile: url, mail: {to: [a@example.com, b@example.com], from: c@example.com, "
                + "smarthost: 'mail.example:587', username: c, passwordFile: password}"
        );
        Assert.Null(await InstalledAlertmanager.RefusalAsync(text, Cancel));
        var test = new ProcessStartInfo("amtool", ["config", "routes", "test", $"--config.file={Write("made.yml", text)}", label]);
        Assert.Equal(receiver, (await test.SucceedAsync(cancel: Cancel)).Trim());
    }

    [Theory]
    [InlineData("webhookFile: absent", "", "absent")]
    [InlineData("webhookFile: own", "s3cr3t", "should be one URL")]
    [InlineData("configFile: own", "", "own")]
    [InlineData("configFile: own", Route + "receivers: [{name: b}]", "route.receiver: is not")]
    [InlineData("configFile: own", Route + "receivers: [{name: a, webhook_config: []}]", "unknown field")]
    [InlineData("configFile: own", Route + "receivers: [{name: a, webhook_configs: [{url: s3cr3t}]}]", "should be one URL")]
    [InlineData("configFile: own", Route + "receivers: [{name: a, webhook_configs: [{url_file: url}]}]", "should be a full path")]
    public void A_bad_file_is_refused_without_any_host(string alerts, string file, string said)
    {
        Write("own", file);
        var refusal = Assert.Throws<ClusterException>(() => Render(alerts));
        Assert.Contains(said, refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cr3t", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_only_Alertmanager_can_judge_is_refused_without_its_secret()
    {
        Write("own", Route + "receivers: [{name: a, slack_configs: [{api_url: 'https://chat.example/s3cr3t%zz'}]}]");
        var refusal = await InstalledAlertmanager.RefusalAsync(Render("configFile: own"), Cancel);
        Assert.Contains("<redacted>", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cr3t", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_package_is_installed_over_an_administrators_own_unit()
    {
        var unit = Write("etc/systemd/system/prometheus.service", "");
        var problems = await new MonitorPreflight(new(_folder.Path), IPAddress.Loopback).ProblemsAsync(MachineMonitor.Packages, "", Cancel);
        Assert.Contains(problems, problem => problem.Contains(unit, StringComparison.Ordinal));
    }

    private string Render(string alerts) =>
        AlertmanagerConfiguration.Render(
            ClusterFile.Read(Write("cluster.yaml", $"monitoring: {{alerts: {{{alerts}}}}}"), ClusterFileUse.Laboratory).Monitoring!
        );

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder.Path, name);
        AtomicFile.Write(path, text, AtomicFile.Secret);
        return path;
    }
}
