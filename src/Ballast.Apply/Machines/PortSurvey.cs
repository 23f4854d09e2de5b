using System.Collections.Concurrent;
using System.Security.Cryptography;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Plans;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Machines;

/// <summary>Has the hosts try each other's ports, while the empty ones listen on theirs. What is blocked is a fact of its host.</summary>
internal sealed class PortSurvey(ClusterFile file, ClusterMachines machines, int parallel)
{
    private static string AwaitMarker => EmbeddedScript.Read(typeof(PortSurvey), "await-marker.sh");

    private readonly string _marker = $"{Machine.Scratch}/listening-{RandomNumberGenerator.GetHexString(8, lowercase: true)}";
    private readonly ConcurrentDictionary<string, Task<bool>> _holding = [];
    private readonly ConcurrentDictionary<(string From, HostPort To), PortAnswer> _answers = [];
    private readonly ConcurrentDictionary<string, string> _failures = [];

    /// <returns>The survey's hosts, with what was found.</returns>
    public async Task<IReadOnlyList<SurveyedHost>> RunAsync(Survey survey, CancellationToken cancel)
    {
        var backsUpVolumes = new BackupPlanner(survey).Wanted is { Settings.Volumes: true };
        var paths = new PortRules(file.Cluster, backsUpVolumes).Between(survey.Hosts).ToList();
        var to = paths.ToLookup(path => path.To.Address);
        var from = paths.ToLookup(path => path.From.Address);
        var involved = survey.Hosts.Where(host => to.Contains(host.Address) || from.Contains(host.Address)).ToList();
        // Where something was begun, its servers may want their ports at any moment.
        var empty = involved.FindAll(host => host.Facts!.IsEmpty);
        await EachAsync(empty, host => HoldAsync(host, Targets(to[host.Address]), cancel), cancel);
        await EachAsync(involved, host => TryAsync(host, Targets([.. from[host.Address], .. to[host.Address]]), cancel), cancel);
        await EachAsync(empty, host => ReleaseAsync(host, cancel), cancel);
        return [.. survey.Hosts.Select(host => involved.Contains(host) ? WithFindings(host, to[host.Address]) : host)];

        static HostPort[] Targets(IEnumerable<PortPath> paths) => [.. paths.Select(path => path.Target).Distinct()];
    }

    private Machine MachineOf(SurveyedHost host) => machines.Hosts.First(machine => $"{machine.Entry.Address}" == host.Address);

    private async Task HoldAsync(SurveyedHost host, HostPort[] ports, CancellationToken cancel)
    {
        var machine = MachineOf(host);
        _holding[host.Address] = machine.AskAsync(new HoldPorts(ports, _marker), cancel);
        await machine.ShellAsync(AwaitMarker, [_marker], cancel);
    }

    private async Task TryAsync(SurveyedHost host, HostPort[] ports, CancellationToken cancel)
    {
        foreach (var (port, answer) in ports.Zip(await MachineOf(host).AskAsync(new TryPorts(ports), cancel)))
            _answers[(host.Address, port)] = answer;
    }

    private async Task ReleaseAsync(SurveyedHost host, CancellationToken cancel)
    {
        await MachineOf(host).DeleteFileAsync(_marker, cancel);
        if (await _holding[host.Address])
            return;
        // Its ports were not open all the time, so a refusal says nothing.
        foreach (var own in _answers.Keys.Where(key => key.From == host.Address && key.To.Address == host.Address))
            _answers.TryRemove(own, out _);
    }

    private Task EachAsync(IEnumerable<SurveyedHost> hosts, Func<SurveyedHost, Task> work, CancellationToken cancel) =>
        Parallel.ForEachAsync(
            hosts,
            new ParallelOptions { MaxDegreeOfParallelism = parallel, CancellationToken = cancel },
            async (host, _) =>
            {
                try
                {
                    await work(host);
                }
                catch (Exception failed) when (failed is IOException or ClusterException)
                {
                    _failures[host.Address] = failed.Message;
                }
            }
        );

    private SurveyedHost WithFindings(SurveyedHost host, IEnumerable<PortPath> paths)
    {
        var tried = paths.Where(path => _answers.ContainsKey((path.From.Address, path.Target))).ToList();
        var listening = tried.Where(path => _answers.TryGetValue((host.Address, path.Target), out var own) && own == PortAnswer.Open);
        var findings = new PortRules(file.Cluster)
            .Findings(tried.Select(path => (path, _answers[(path.From.Address, path.Target)])), listening.Select(p => p.Port).ToHashSet())
            .Select(finding => finding.Ignoring(file.SettingsOf(MachineOf(host).Entry).IgnorePreflightErrors));
        var facts = host.Facts!.With(findings);
        if (_failures.TryGetValue(host.Address, out var failure))
            facts = facts with { Warnings = [.. facts.Warnings, $"the ports between it and the others were not all tried: {failure}"] };
        return host with { Facts = facts };
    }
}
