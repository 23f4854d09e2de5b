using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;

namespace Ballast.Monitoring.Prometheus;

/// <summary>One page on the control plane's availability: six numbers, then graphs in rows of three.</summary>
internal static class GrafanaDashboard
{
    private const string Own = "cluster='$cluster'";
    private const string Instance = "{{instance}}";
    private const int Day = 86400;

    private static readonly JsonCodec Json = new(
        new(JsonSerializerDefaults.Web) { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }
    );

    private static JsonObject Datasource => new JsonObject { ["type"] = "prometheus", ["uid"] = "${datasource}" };

    private static readonly Panel[] Numbers =
    [
        new("Hosts that may fail", $"ballast_failure_budget{{{Own}}}") { Colors = GoodFrom(1) },
        new("Alerts firing", $"count(ALERTS{{{Own},alertstate='firing',severity!='info'}}) or vector(0)") { Colors = BadFrom(1) },
        new("Age of the last proven backup", $"ballast:proven_backup_age:seconds{{{Own}}}", "s") { Colors = BadFrom(Day + 3600) },
        new("First certificate expires in", $"min(ballast:certificate_remaining:days{{{Own}}})", "d") { Colors = GoodFrom(30) },
        new("Since the last drill", $"time() - max(ballast_drill_last_run_timestamp_seconds{{{Own}}})", "s") { Colors = BadFrom(30 * Day) },
        new("Failed drills", $"sum(1 - ballast_drill_success{{{Own}}})") { Colors = BadFrom(1) },
    ];

    private static readonly Panel[] Graphs =
    [
        new("Spare replicas", $"ballast:spare_replicas{{{Own}}}", Legend: "{{part}}"),
        new("Alerts", $"count by (alertname) (ALERTS{{{Own},alertstate='firing'}})", Legend: "{{alertname}}"),
        new("Leaders", $"leader_election_master_status{{{Own}}} == 1", Legend: "{{name}} on {{instance}}"),
        new("API requests", Rate("apiserver_request_total", "instance"), "reqps", Instance),
        new("API errors", $"ballast:apiserver_errors:ratio1m{{{Own}}}", "percentunit", "5xx"),
        new("API latency, p99", P99("apiserver_request_sli_duration_seconds", "verb"), "s", "{{verb}}"),
        new("etcd fsync, p99", P99("etcd_disk_wal_fsync_duration_seconds", "instance"), "s", Instance),
        new("etcd quota in use", $"ballast:etcd_quota_used:ratio{{{Own}}}", "percentunit", Instance),
        new("Leader changes", $"ballast:leader_changes:increase1m{{{Own}}}", Legend: "{{name}}"),
        new("Ready backends", $"sum by (instance) (loadbalancer_backend_state{{{Own},state='Ready'}})", Legend: Instance),
        new("Connections", $"sum by (backend) (loadbalancer_backend_active_connections{{{Own}}})", Legend: "{{backend}}"),
        new("Requests shed", Rate("apiserver_flowcontrol_rejected_requests_total", "flow_schema"), "reqps", "{{flow_schema}}"),
        new("Webhooks bypassed", Rate("apiserver_admission_webhook_fail_safe_total", "name"), "reqps", "{{name}}"),
        new("CPU", Rate("process_cpu_seconds_total", "job"), Legend: "{{job}}"),
        new("Memory", $"sum by (job) (process_resident_memory_bytes{{{Own}}})", "bytes", "{{job}}"),
    ];

    public static string Render() =>
        Json.Serialize(
            new JsonObject
            {
                ["uid"] = "ballast-control-plane",
                ["title"] = "Ballast / Control plane",
                ["schemaVersion"] = 39,
                ["refresh"] = "10s",
                ["time"] = new JsonObject { ["from"] = "now-1h", ["to"] = "now" },
                ["templating"] = new JsonObject
                {
                    ["list"] = new JsonArray(
                        new JsonObject
                        {
                            ["name"] = "datasource",
                            ["type"] = "datasource",
                            ["query"] = "prometheus",
                        },
                        new JsonObject
                        {
                            ["name"] = "cluster",
                            ["type"] = "query",
                            ["datasource"] = Datasource,
                            ["query"] = "label_values(ballast_failure_budget, cluster)",
                            ["refresh"] = 2,
                        }
                    ),
                },
                ["panels"] = new JsonArray([
                    .. Numbers
                        .Select((panel, i) => panel.At(1 + i, "stat", new(i * 4, 0, 4, 4)))
                        .Concat(
                            Graphs.Select((panel, i) => panel.At(1 + Numbers.Length + i, "timeseries", new(i % 3 * 8, 4 + i / 3 * 8, 8, 8)))
                        ),
                ]),
            }
        ) + "\n";

    private static string Rate(string counter, string by) => $"sum by ({by}) (rate({counter}{{{Own}}}[2m]))";

    private static string P99(string histogram, string by) => $"histogram_quantile(0.99, {Rate(histogram + "_bucket", by + ", le")})";

    private static Threshold[] GoodFrom(double value) => [new("red", null), new("green", value)];

    /// <summary>"No data" takes the first color. A backup that was never made must not be green.</summary>
    private static Threshold[] BadFrom(double value) => [new("text", null), new("green", 0), new("red", value)];

    private sealed record Threshold(string Color, double? Value);

    private sealed record Position(int X, int Y, int W, int H);

    private sealed record Panel(string Title, string Query, string Unit = "short", string Legend = "")
    {
        public Threshold[] Colors { get; init; } = [new("green", null)];

        public JsonObject At(int id, string type, Position gridPos) =>
            new JsonObject
            {
                ["id"] = id,
                ["title"] = Title,
                ["type"] = type,
                ["gridPos"] = new JsonObject
                {
                    ["x"] = gridPos.X,
                    ["y"] = gridPos.Y,
                    ["w"] = gridPos.W,
                    ["h"] = gridPos.H,
                },
                ["datasource"] = Datasource,
                ["targets"] = new JsonArray(
                    new JsonObject
                    {
                        ["refId"] = "A",
                        ["expr"] = Query,
                        ["legendFormat"] = Legend,
                        ["instant"] = type == "stat",
                    }
                ),
                ["fieldConfig"] = new JsonObject
                {
                    ["defaults"] = new JsonObject
                    {
                        ["unit"] = Unit,
                        ["thresholds"] = new JsonObject
                        {
                            ["mode"] = "absolute",
                            ["steps"] = new JsonArray([
                                .. Colors.Select(step => new JsonObject { ["color"] = step.Color, ["value"] = step.Value }),
                            ]),
                        },
                    },
                    ["overrides"] = new JsonArray(),
                },
            };
    }
}
