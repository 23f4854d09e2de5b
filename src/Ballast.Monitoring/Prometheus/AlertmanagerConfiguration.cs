using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.Admin.Configuration;

namespace Ballast.Monitoring.Prometheus;

/// <summary>The <c>alertmanager.yml</c> that a cluster's file asks for. It holds secrets.</summary>
public static class AlertmanagerConfiguration
{
    private const string Nobody = "nobody";
    private const string OnCall = "on-call";
    private const string Heartbeat = "heartbeat";

    /// <exception cref="ClusterException">A file that the settings name is unreadable or invalid.</exception>
    public static string Render(MonitoringSettings settings)
    {
        try
        {
            return settings.ConfigFile is { } file
                ? AlertmanagerFile.Read(file)
                : PrometheusYaml.Write(
                    new JsonObject
                    {
                        ["route"] = PrometheusYaml.Fields(Routes()),
                        ["receivers"] = PrometheusYaml.Fields(Receivers(settings)),
                    }
                );
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new ClusterException($"monitoring.alerts: {unreadable.Message}", 2);
        }
    }

    private static Route Routes() =>
        new(OnCall, GroupWait: "15s", GroupInterval: "1m", RepeatInterval: "4h")
        {
            GroupBy = ["cluster", "alertname"],
            Routes =
            [
                // A repeat is only sent at a tick of the group, so it has to be due before the next one.
                new(Heartbeat, RepeatInterval: "50s") { Matchers = [$"alertname=\"{RuleFile.Watchdog}\""] },
                new(Nobody) { Matchers = ["severity=\"info\""] },
            ],
        };

    private static Receiver[] Receivers(MonitoringSettings settings) =>
        [
            new(OnCall, Webhooks(settings.Webhook, sendResolved: true), settings.Mail is { } mail ? [Mail(mail)] : []),
            new(Heartbeat, Webhooks(settings.Heartbeat, sendResolved: false), []),
            new(Nobody, [], []),
        ];

    private static JsonObject[] Webhooks(SecretUrl? url, bool sendResolved) =>
        url is null ? [] : [new JsonObject { ["url"] = url.Read(), ["send_resolved"] = sendResolved }];

    private static JsonObject Mail(MailSettings mail) =>
        new JsonObject
        {
            ["to"] = string.Join(", ", mail.To),
            ["from"] = mail.Sender,
            ["smarthost"] = mail.Smarthost,
            ["auth_username"] = mail.Username,
            ["auth_password"] = mail.PasswordFile is { } file ? Password(file) : null,
            // Port 465 has TLS from the start, and Alertmanager would demand STARTTLS inside it.
            ["require_tls"] = mail.RequireTls && !mail.Smarthost.EndsWith(":465", StringComparison.Ordinal),
            ["send_resolved"] = true,
        };

    private static string Password(string file) =>
        File.ReadAllText(file).TrimEnd('\r', '\n') is { Length: > 0 } text ? text : throw new ClusterException($"{file} is empty", 2);

    internal sealed record Receiver(string Name, JsonObject[] WebhookConfigs, JsonObject[] EmailConfigs);

    internal sealed record Route(string Receiver, string? GroupWait = null, string? GroupInterval = null, string? RepeatInterval = null)
    {
        public string[] GroupBy { get; init; } = [];

        public string[] Matchers { get; init; } = [];

        public Route[] Routes { get; init; } = [];
    }
}
