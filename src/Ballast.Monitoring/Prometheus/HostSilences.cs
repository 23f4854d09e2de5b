using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Processes;

namespace Ballast.Monitoring.Prometheus;

/// <summary>A host whose alerts are expected.</summary>
/// <param name="Zone">Null if it has none, or is no node.</param>
public sealed record SilencedHost(string Name, string Address, bool IsNode, bool IsWorker, string? Zone)
{
    /// <summary>One list for each silence. The alerts of an outage, and those that name another host, always get through.</summary>
    internal IEnumerable<string[]> Matchers()
    {
        yield return [$"instance=~\"{Literal(Name)}|{Literal(Address)}\""];
        if (IsNode)
            yield return ["alertname=BallastNodesNotReady"];
        if (Zone is not null)
            yield return ["alertname=BallastZoneDown", $"zone=~\".*:{Literal(Zone)}\""];
        if (IsWorker)
            yield break;
        yield return ["alertname=BallastBackendDown", $"backend=~\".?{Literal(Address)}.?:[0-9]+\""];
        yield return ["alertname=~\"BallastFailureBudgetExhausted|BallastLeaderChanged\""];
    }

    /// <summary>Without backslashes, which the versions of amtool read in different ways. A name has no other special character.</summary>
    private static string Literal(string text) => text.Replace(".", "[.]", StringComparison.Ordinal);
}

/// <summary>Silences a host's alerts in this monitor's Alertmanager, which tells the other.</summary>
public sealed class HostSilences(HostPaths paths, IPAddress monitor, TimeProvider time)
{
    /// <summary>Prometheus may still fire for so long after the host is healthy.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromMinutes(2);

    /// <exception cref="ClusterException">Alertmanager does not answer.</exception>
    public async Task BeginAsync(SilencedHost host, TimeSpan duration, CancellationToken cancel)
    {
        foreach (var matchers in host.Matchers())
            await AmtoolAsync(
                ["add", "--author=ballast", $"--comment={CommentOf(host)}", $"--duration={(long)duration.TotalSeconds}s", .. matchers],
                cancel
            );
    }

    /// <exception cref="ClusterException">Alertmanager does not answer.</exception>
    public async Task EndAsync(SilencedHost host, CancellationToken cancel)
    {
        var end = time.GetUtcNow() + Aftermath;
        string[] ids =
        [
            .. from silence in JsonNode.Parse(await AmtoolAsync(["query", "--output=json"], cancel))!.AsArray()
            where (string?)silence["comment"] == CommentOf(host) && (DateTimeOffset)silence["endsAt"]! > end
            select (string)silence["id"]!,
        ];
        if (ids.Length > 0)
            await AmtoolAsync(["update", $"--end={end.UtcDateTime.ToString("s", CultureInfo.InvariantCulture)}Z", .. ids], cancel);
    }

    private static string CommentOf(SilencedHost host) => $"reboot of {host.Name}";

    private async Task<string> AmtoolAsync(string[] arguments, CancellationToken cancel)
    {
        var result = await new ProcessSpec(
            InstalledPrograms.Find("amtool") ?? "amtool",
            [
                $"--http.config.file={Path.Combine(MonitoringUnits.FolderOn(paths), PrometheusDaemon.Etc, "amtool.yml")}",
                $"--alertmanager.url=https://{new IPEndPoint(monitor, MonitorDaemons.AlertmanagerPort)}",
                "silence",
                .. arguments,
            ]
        ).RunAsync(cancel);
        return result.Failure is { } failure ? throw new ClusterException(failure) : result.Output;
    }
}
