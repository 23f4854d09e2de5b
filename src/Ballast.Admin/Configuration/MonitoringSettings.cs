using System.Text.Json.Nodes;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>The <c>monitoring</c> of a <see cref="ClusterFile"/>. The files that it names are on the machine that reads it.</summary>
public sealed record MonitoringSettings
{
    public SecretUrl? Webhook { get; init; }

    public MailSettings? Mail { get; init; }

    /// <summary>A dead man's switch.</summary>
    public SecretUrl? Heartbeat { get; init; }

    /// <summary>Alertmanager's own configuration, instead of the other receivers.</summary>
    public string? ConfigFile { get; init; }

    /// <summary>What runbook links begin with.</summary>
    public string? DocsUrl { get; init; }

    /// <returns>Null if the key is absent, or is the plain switch of <c>up</c>.</returns>
    internal static MonitoringSettings? From(ConfigurationField monitoring, string folder, ClusterFileUse use)
    {
        if (monitoring.Value is not JsonObject)
        {
            if (use == ClusterFileUse.Machines)
                monitoring.Ignore("on machines it needs a receiver, like monitoring: {alerts: {webhook: URL}}");
            return null;
        }
        var alerts = monitoring["alerts"];
        var docs = monitoring["docsURL"];
        var settings = new MonitoringSettings
        {
            Webhook = SecretUrl.From(alerts, "webhook", folder),
            Mail = MailSettings.From(alerts["mail"], folder),
            Heartbeat = SecretUrl.From(alerts, "heartbeat", folder),
            ConfigFile = alerts["configFile"].LocalPath(folder),
            DocsUrl = SecretUrl.In(docs),
        };
        if (settings is { Webhook: null, Mail: null, ConfigFile: null })
            alerts.Refuse("needs a receiver: webhook, mail or configFile");
        else if (settings is { ConfigFile: not null } and not { Webhook: null, Mail: null, Heartbeat: null })
            alerts["configFile"].Refuse("cannot be combined with webhook, mail or heartbeat: put those into that file");
        foreach (var field in new[] { alerts, docs }.Where(field => field.IsSet && use == ClusterFileUse.Laboratory))
            field.Warn("has no effect: up runs Prometheus, but sends no alerts");
        return settings;
    }
}
