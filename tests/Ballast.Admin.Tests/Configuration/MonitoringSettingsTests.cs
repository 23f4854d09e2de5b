using Ballast.Admin.Configuration;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Tests.Configuration;

public sealed class MonitoringSettingsTests
{
    private const string Mail = "to: a@example.com, from: b@example.com, smarthost: 'mail.example:25'";

    [Theory]
    [InlineData("true", true)]
    [InlineData("yes", true)]
    [InlineData("false", false)]
    [InlineData("", null)]
    public void The_switch_of_up_keeps_its_meaning(string value, bool? runs)
    {
        var (up, machines) = (Read(value, ClusterFileUse.Laboratory), Read(value));
        Assert.Equal((runs, 0), (up.Laboratory.Monitoring, up.Warnings.Count));
        Assert.Equal((null, runs == true ? 1 : 0), (machines.Monitoring, machines.Warnings.Count));
    }

    [Fact]
    public void Up_runs_Prometheus_and_says_that_it_pages_nobody()
    {
        var file = Read("{alerts: {webhook: 'https://pager.example/s3cr3t'}}", ClusterFileUse.Laboratory);
        Assert.True(file.Laboratory.Monitoring);
        Assert.Contains("sends no alerts", Assert.Single(file.Warnings), StringComparison.Ordinal);
        Assert.DoesNotContain("s3cr3t", $"{file}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "needs a receiver")]
    [InlineData("heartbeat: 'https://pager.example/s3cr3t'", "needs a receiver")]
    [InlineData("webhook: pager.example/s3cr3t", "webhook: should be one URL")]
    [InlineData("webhook: 'https://pager.example/s3cr3t%zz'", "webhook: should be one URL")]
    [InlineData("webhook: ['https://pager.example/s3cr3t']", "webhook: ")]
    [InlineData("webhok: 'https://pager.example/s3cr3t'", "did you mean webhook?")]
    [InlineData("webhook: 'https://pager.example', webhookFile: f", "cannot be combined")]
    [InlineData("heartbeatFile: f, configFile: g", "cannot be combined")]
    [InlineData("mail: {to: []}", "mail.to: ")]
    [InlineData("mail: {to: [ops]}", "should be a mail address")]
    [InlineData("mail: {smarthost: mail.example}", "a host and a port")]
    [InlineData($"mail: {{{Mail}, password: s3cr3t}}", "unknown field")]
    [InlineData($"mail: {{{Mail}, username: u}}", "both username and passwordFile")]
    [InlineData($"mail: {{{Mail}, username: u, passwordFile: f, requireTLS: false}}", "in the clear")]
    public void A_bad_receiver_is_refused_without_its_secret(string alerts, string said)
    {
        var refusal = Assert.Throws<ClusterException>(() => Read($"{{alerts: {{{alerts}}}}}"));
        Assert.Contains(said, refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cr3t", refusal.Message, StringComparison.Ordinal);
    }

    private static ClusterFile Read(string value, ClusterFileUse use = ClusterFileUse.Machines) =>
        ClusterFile.Read(
            ConfigurationFile.Parse($"hosts: [{{address: 10.0.0.11, role: control-plane}}]\nmonitoring: {value}", "f"),
            "/",
            use
        );
}
