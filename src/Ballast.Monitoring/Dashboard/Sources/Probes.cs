using System.Collections.Concurrent;
using System.Net;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.ComponentBase.Supervision;
using Ballast.Etcd;
using Ballast.Monitoring.Observations;
using Microsoft.Extensions.Logging;

namespace Ballast.Monitoring.Dashboard.Sources;

internal enum Answer
{
    Ok,

    /// <summary>Any other status: the process is alive.</summary>
    Error,

    None,
}

/// <param name="Host">Empty for the endpoint.</param>
/// <param name="Name">A component, or <see cref="Probes.Readiness"/>.</param>
/// <param name="Url">What is asked.</param>
internal sealed record ProbeTarget(string Host, string Name, Uri Url);

/// <summary>
/// Asks every part of the control plane directly, each in a loop of its own, so that a frozen one delays no other. A part that has never
/// answered has no result: a firewall may be in the way.
/// </summary>
/// <param name="changed">Called when a part fails or recovers.</param>
internal sealed class Probes(TimeProvider time, Action changed)
{
    public const string Readiness = "readyz";
    public const string Endpoint = "endpoint";

    /// <summary>With <see cref="Timeout"/>, a frozen process is noticed within 1.4 s.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(400);
    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan LinkInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ScrapeInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan OutdatedAfter = TimeSpan.FromSeconds(4);

    /// <summary>When each target's last finished probe began.</summary>
    private readonly ConcurrentDictionary<ProbeTarget, long> _askedAt = [];

    /// <summary>True after this process was frozen, until every target has been asked again.</summary>
    public bool AreOutdated => _askedAt.Any(asked => time.GetElapsedTime(asked.Value) > OutdatedAfter);

    public ConcurrentDictionary<(string Host, string Name), Answer> Answers { get; } = [];

    public ConcurrentDictionary<string, EtcdMemberStatus> Members { get; } = [];

    public ConcurrentDictionary<string, Traffic> Traffic { get; } = [];

    /// <summary>For each etcd member, those that it cannot reach.</summary>
    public ConcurrentDictionary<string, IReadOnlyList<string>> CutLinks { get; } = [];

    /// <summary>The state of each process of a cluster of <c>up</c>, by its id.</summary>
    public IReadOnlyDictionary<int, string> Processes { get; private set; } = new Dictionary<int, string>();

    /// <summary>Covers the components that have no port to ask.</summary>
    public void CheckProcesses(ClusterStatus survey)
    {
        var local = survey.Hosts.SelectMany(h => h.Components).Where(c => c.ProcessId > 0).DistinctBy(c => c.ProcessId).ToList();
        Processes = local.ToDictionary(c => c.ProcessId, c => HostProcess.StateOf(c.ProcessId));
        if (local.Exists(c => c.State != Processes[c.ProcessId]))
            changed();
    }

    public static List<ProbeTarget> TargetsOf(ClusterStatus cluster)
    {
        var tooManyWorkers = cluster.Hosts.Count(h => h.Role == "worker") > LiveStatus.MaxWorkers;
        var unused = new[] { HostProxy.Component, BackupSettings.Component }
            .Except(cluster.Hosts.SelectMany(h => h.Components).Select(c => c.Name))
            .ToList();
        return
        [
            new("", Endpoint, new(new(cluster.Endpoint), "livez")),
            .. cluster.Etcd.Select(m => new ProbeTarget(m.Name, "etcd", new(m.Endpoint))),
            .. cluster.Hosts.Where(h => h.Role != "worker" || !tooManyWorkers).SelectMany(TargetsOn).Where(t => !unused.Contains(t.Name)),
        ];
    }

    /// <summary>Probes until cancelled.</summary>
    public async Task RunAsync(
        IReadOnlyList<ProbeTarget> targets,
        EtcdClient etcd,
        string kubeconfig,
        ILogger log,
        CancellationToken cancel
    )
    {
        targets = [.. targets.Where(t => t.Name != "etcd" || etcd.Endpoints.Contains(t.Url))];
        ForgetAllBut(targets);
        using var http = AnonymousClient.Create();
        List<(string, Func<CancellationToken, Task>)> loops = [("etcd links", token => CheckLinksAsync(etcd, token))];
        foreach (var target in targets)
        {
            if (target.Name != "etcd")
                loops.Add(($"{target}", token => ProbeAsync(target, limit => AskAsync(http, target.Url, limit), token)));
            else
                loops.Add(($"{target}", token => ProbeAsync(target, limit => AskAsync(etcd, target, limit), token)));
            if (target.Name == "kube-apiserver")
                loops.Add(($"metrics of {target.Host}", token => ScrapeAsync(target, kubeconfig, token)));
        }
        await Supervisor.RunAsync(loops, log, cancel);
    }

    /// <summary>Drops the results that nothing keeps current any more.</summary>
    public void ForgetAllBut(IEnumerable<ProbeTarget> probed)
    {
        foreach (var target in _askedAt.Keys.Except(probed))
        {
            Answers.TryRemove((target.Host, target.Name), out _);
            if (target.Name == "etcd")
                Members.TryRemove(target.Host, out _);
            _askedAt.TryRemove(target, out _);
        }
    }

    internal async Task ProbeAsync(ProbeTarget target, Func<CancellationToken, Task<Answer>> ask, CancellationToken cancel)
    {
        for (; ; await Task.Delay(Interval, time, cancel))
        {
            using var timeout = new CancellationTokenSource(Timeout, time);
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel, timeout.Token);
            var asked = time.GetTimestamp();
            Answer answer;
            try
            {
                answer = await ask(limit.Token);
            }
            catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
            {
                cancel.ThrowIfCancellationRequested();
                answer = Answer.None;
            }
            var known = Answers.TryGetValue((target.Host, target.Name), out var before);
            if (known ? answer != before : answer != Answer.None)
            {
                Answers[(target.Host, target.Name)] = answer;
                changed();
            }
            _askedAt[target] = asked;
        }
    }

    private static ProbeTarget[] TargetsOn(HostStatus host)
    {
        if (!IPAddress.TryParse(host.Address, out var address))
            return [];
        ProbeTarget[] node = [At("kubelet", 10250, "healthz"), At(HostProxy.Component, HostProxy.HealthPort, "livez", "http")];
        return host.Role switch
        {
            "control-plane" =>
            [
                At("kube-apiserver", host.ApiPort, "livez"),
                At(Readiness, host.ApiPort, "readyz"),
                At("kube-controller-manager", 10257, "healthz"),
                At("kube-scheduler", 10259, "healthz"),
                At(BackupSettings.Component, 10261, "livez"),
                .. node,
            ],
            "worker" => node,
            "load-balancer" => [At(HostBalancer.Component, HostBalancer.StatusPort, "livez", "http")],
            _ => [At("kubelet", 10250, "healthz")],
        };

        ProbeTarget At(string name, int port, string path, string scheme = "https") =>
            new(host.Name, name, new($"{scheme}://{new IPEndPoint(address, port)}/{path}"));
    }

    private static async Task<Answer> AskAsync(HttpClient http, Uri url, CancellationToken limit)
    {
        using var response = await http.GetAsync(url, HttpCompletionOption.ResponseHeadersRead, limit);
        return response.IsSuccessStatusCode ? Answer.Ok : Answer.Error;
    }

    private async Task<Answer> AskAsync(EtcdClient etcd, ProbeTarget target, CancellationToken limit)
    {
        var member = Members[target.Host] = await EtcdMemberStatus.AskAsync(etcd, target.Host, target.Url, time, limit);
        return member.Healthy ? Answer.Ok
            : member.Version.Length > 0 ? Answer.Error
            : Answer.None;
    }

    private async Task CheckLinksAsync(EtcdClient etcd, CancellationToken cancel)
    {
        for (; ; await Task.Delay(LinkInterval, time, cancel))
        {
            var answering = Members.Values.Where(m => Answers.GetValueOrDefault((m.Name, "etcd")) != Answer.None).ToList();
            foreach (var member in await EtcdLinks.CheckAsync(etcd, answering, time, cancel))
                CutLinks[member.Name] = member.CutOffFrom;
        }
    }

    private async Task ScrapeAsync(ProbeTarget server, string kubeconfig, CancellationToken cancel)
    {
        using var api = ClientFactory.CreateDirect(kubeconfig, IPEndPoint.Parse(server.Url.Authority), ClusterMonitor.UserAgent);
        var traffic = Traffic.GetValueOrDefault(server.Host, Sources.Traffic.None) with { Totals = null };
        using var timer = new PeriodicTimer(ScrapeInterval, time);
        for (var last = time.GetTimestamp(); ; await timer.WaitForNextTickAsync(cancel))
        {
            var scrape = await Fact.AskAsync(
                "metrics",
                token => MetricSample.ScrapeAsync(api, [Sources.Traffic.Metric], token),
                time,
                cancel
            );
            Traffic[server.Host] = traffic = traffic.After(scrape.OrNull, time.GetElapsedTime(last));
            last = time.GetTimestamp();
        }
    }
}
