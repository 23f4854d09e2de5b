using System.Net;
using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Prerequisites;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Monitoring.Prometheus;

/// <summary>Prometheus and Alertmanager on this control plane, under systemd.</summary>
public sealed class MachineMonitor(HostPaths paths, IPAddress address, TimeProvider time)
{
    private const string User = MonitorDaemons.User;
    private const string Monitors = "monitors";

    /// <summary>Deleted before a change and written after it, so that the next run finishes one that was interrupted.</summary>
    private const string Applied = "applied";

    /// <summary>With setgid on its folder, a new file has the group from the start.</summary>
    private static string Prepare =>
        EmbeddedScript.Read(
            typeof(MachineMonitor),
            "prepare-monitor.sh",
            new()
            {
                ["user"] = User,
                ["etc"] = PrometheusDaemon.Etc,
                ["data"] = PrometheusDaemon.Data,
                ["alertmanager_data"] = MonitorDaemons.AlertmanagerData,
            }
        );

    private static readonly TimeSpan UntilReady = TimeSpan.FromMinutes(3);

    private readonly string _home = MonitoringUnits.FolderOn(paths);

    public static IReadOnlyList<string> Packages { get; } = [PrometheusDaemon.Program, InstalledAlertmanager.Package];

    private PrometheusLogin Login => new(Etc("password"), Etc(PrometheusDaemon.WebConfig));

    /// <returns>Null if this machine has nothing of a monitor.</returns>
    public MonitorState? Inspect()
    {
        if (!Directory.Exists(_home))
            return null;
        var found = new MonitorSetup(
            [.. Read(Monitors).Split('\n').Where(line => IPAddress.IsValid(line))],
            Read(MonitorIdentity.File),
            Read(MonitoringFiles.Configuration),
            Read(MonitoringFiles.Rules),
            Read(MonitorDaemons.AlertmanagerConfig)
        );
        var isInEffect =
            File.Exists(Etc(Applied))
            && File.Exists(Login.PasswordFile)
            && MachinePackages.MissingOf(Packages) is []
            && InstalledAlertmanager.Program is not null
            && FilesOf(found).All(file => Read(file.Name) == file.Text)
            && new MonitorDaemons(paths, address, found.Monitors).All.All(Runs);
        return new(found.Monitors, MonitorIdentity.IsIntact(found.Identity) ? found.Identity : null, isInEffect ? found.Digest() : null);
    }

    /// <summary>Starts or updates both. Samples and silences are kept. Safe to repeat.</summary>
    /// <exception cref="ClusterException">One of them does not become ready.</exception>
    public async Task EnableAsync(MonitorSetup setup, CancellationToken cancel)
    {
        var daemons = new MonitorDaemons(paths, address, setup.Monitors);
        // A restart would make firing alerts wait out their delay again, and so look resolved.
        var canReload = File.Exists(Etc(Applied)) && Runs(daemons.Prometheus);
        AtomicFile.Delete(Etc(Applied));
        MonitoringFiles.EnsureCertificate(paths, time);
        PrometheusDaemon.Run(Prepare, _home);
        PrometheusDaemon.Run(PrometheusDaemon.Copy(User), daemons.Copied);
        Login.Ensure();
        foreach (var (name, text) in FilesOf(setup))
            AtomicFile.Write(Etc(name), text, AtomicFile.Secret | UnixFileMode.GroupRead);
        await daemons.Credentials.RestartAsync(paths, time, cancel);
        await daemons.Alertmanager.RestartAsync(paths, time, cancel);
        if (canReload)
            Systemctl.MustRun("kill", "--signal=HUP", MonitoringUnits.Prometheus);
        else
            await daemons.Prometheus.RestartAsync(paths, time, cancel);
        using var api = Connect();
        await ReadyAsync(daemons.Alertmanager, () => ListeningPort.AnswersAsync(address, MonitorDaemons.AlertmanagerPort, cancel), cancel);
        await ReadyAsync(daemons.Prometheus, () => api.IsReadyAsync(cancel), cancel);
        AtomicFile.Write(Etc(Applied), "", AtomicFile.Secret);
    }

    /// <summary>Waits until it scrapes every target, and the Alertmanagers have found each other.</summary>
    /// <returns>What is still wrong after the timeout, a sentence each.</returns>
    /// <exception cref="ClusterException">Prometheus does not answer.</exception>
    public async Task<IReadOnlyList<string>> ProblemsAsync(TimeSpan timeout, CancellationToken cancel)
    {
        using var api = Connect();
        var poll = new Poll(TimeSpan.FromSeconds(1), timeout, time);
        List<string> problems;
        do
        {
            problems = [.. (await api.FailingTargetsAsync(cancel)).Select(target => $"Prometheus cannot scrape {target}")];
            if (await api.QueryAsync("ALERTS{alertname='BallastAlertmanagersSplit'}", cancel) is [_, ..])
                problems.Add($"the Alertmanagers do not reach each other on TCP port {MonitorDaemons.GossipPort}, so alerts arrive twice");
        } while (problems.Count > 0 && await poll.NextAsync(cancel));
        return problems;
    }

    private (string Name, string Text)[] FilesOf(MonitorSetup setup)
    {
        var server = MonitorIdentity.ServerTls(Etc(MonitorIdentity.File));
        var client = MonitorIdentity.ClientTls(Etc(MonitorIdentity.File));
        return
        [
            (MonitorIdentity.File, setup.Identity),
            (Monitors, string.Join('\n', setup.Monitors)),
            (MonitoringFiles.Rules, setup.Rules),
            (MonitoringFiles.Configuration, setup.Prometheus),
            (MonitorDaemons.AlertmanagerConfig, setup.Alertmanager),
            (MonitorDaemons.AlertmanagerWebConfig, PrometheusYaml.Write(new JsonObject { ["tls_server_config"] = server.DeepClone() })),
            (
                MonitorDaemons.GossipConfig,
                PrometheusYaml.Write(
                    new JsonObject { ["tls_server_config"] = server.DeepClone(), ["tls_client_config"] = client.DeepClone() }
                )
            ),
            ("amtool.yml", PrometheusYaml.Write(new JsonObject { ["tls_config"] = client.DeepClone() })),
        ];
    }

    private async Task ReadyAsync(Daemon daemon, Func<Task<bool>> isReady, CancellationToken cancel)
    {
        if (!await new Poll(TimeSpan.FromSeconds(0.2), UntilReady, time).UntilAsync(isReady, cancel))
            throw new ClusterException($"{daemon.Name} does not become ready") { Hint = paths.LogHint(daemon.Name) };
    }

    private bool Runs(Daemon daemon) =>
        daemon.IsWritten(paths)
        && Systemctl.Run("is-active", "--quiet", daemon.Name) == 0
        && Systemctl.Run("is-enabled", "--quiet", daemon.Name) == 0;

    private PrometheusApi Connect() => new(MonitorDaemons.PrometheusUrl, Login.ReadPassword());

    private string Read(string name) => File.Exists(Etc(name)) ? File.ReadAllText(Etc(name)) : "";

    private string Etc(string name) => Path.Combine(_home, PrometheusDaemon.Etc, name);
}
