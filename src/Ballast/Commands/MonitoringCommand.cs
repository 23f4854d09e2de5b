using System.CommandLine;
using Ballast.Admin;
using Ballast.Laboratory.Clusters;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Commands;

/// <summary><c>ballast monitoring</c>.</summary>
internal static class MonitoringCommand
{
    public static Command Create()
    {
        var folder = new Option<string>("--output-dir")
        {
            Description = "Where the files are written.",
            DefaultValueFactory = _ => "monitoring",
            HelpName = "DIR",
        };
        var docs = new Option<string>("--docs-url")
        {
            Description = "Where you publish Ballast's docs folder, for the runbook links of alerts.",
            DefaultValueFactory = _ => MonitoringFiles.DefaultDocs,
            HelpName = "URL",
        };
        var command = new Command("monitoring", "Write a Prometheus configuration with rules and credentials, and a Grafana dashboard.")
        {
            folder,
            docs,
            Verify(),
        };
        var scope = new HostSetSelection(command);
        command.OnRun(
            async (result, cancel) =>
            {
                if (result.GetValue(folder) is not { Length: > 0 } path)
                    throw new ClusterException("--output-dir is empty: name a folder", 2);
                var hostSet = scope.Of(result);
                var time = TimeProvider.System;
                var cluster = await ScrapeConfiguration.ReadAsync(hostSet, time, cancel);
                using (hostSet.Lock())
                    MonitoringFiles.Export(path, cluster, hostSet.First, result.GetValue(docs)!, time);
                Console.WriteLine(
                    $"""
                    Wrote the configuration for "{cluster.Cluster}" to {path}. Run this again when hosts or certificates change.

                    Try next:
                      prometheus --config.file={Path.Combine(path, MonitoringFiles.Configuration)}
                      import {Path.Combine(path, MonitoringFiles.Dashboard)} into Grafana
                    """
                );
                return 0;
            }
        );
        return command.WithExamples("ballast monitoring --output-dir /etc/prometheus/ballast");
    }

    private static Command Verify()
    {
        var report = new Argument<string>("REPORT") { Description = "The report of a drill: its folder, or its JSON file." };
        var command = new Command("verify", "Check that each alert fired in its drill and ended after it. Exits with 3 if not.") { report };
        var cluster = new ClusterSelection(command);
        var output = new Output(command);
        command.OnRun(
            async (result, cancel) =>
            {
                using var api = new ClusterPrometheus(cluster.Directory(result), TimeProvider.System).Connect();
                var verdicts = await new AlertProof(api, TimeProvider.System).CheckAsync(result.GetValue(report)!, cancel);
                if (verdicts.Count == 0)
                    throw new ClusterException("no alert is meant to fire in the scenarios of this report");
                output.Write(
                    result,
                    verdicts,
                    ("ALERT", v => v.Alert),
                    ("DRILL", v => v.Drill),
                    ("FIRED AFTER FAULT", v => v.FiredAfter is { } seconds ? $"{seconds} s" : "never"),
                    ("ENDED AFTER REPAIR", v => v.EndedAfter is { } seconds ? $"{seconds} s"
                        : v.FiredAfter is null ? ""
                        : "still firing")
                );
                return verdicts.All(v => v.Passed) ? 0 : 3;
            }
        );
        return command.WithExamples("ballast monitoring verify report/report.json");
    }
}
