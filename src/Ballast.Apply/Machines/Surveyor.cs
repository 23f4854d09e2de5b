using System.Net;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Apply.AddOns;
using Ballast.Apply.Agent;
using Ballast.Apply.Drains;
using Ballast.Apply.Facts;
using Ballast.Apply.Plans;
using Ballast.Apply.Ssh;

namespace Ballast.Apply.Machines;

/// <summary>Asks every host what it is, and one control plane what the cluster is. What fails is a fact too.</summary>
internal sealed class Surveyor(Inputs inputs, ClusterMachines machines, IApplyProgress progress, TimeProvider time)
{
    private readonly ClusterFile _file = inputs.File;

    private bool _backsUpVolumes = inputs.Backups is { Settings.Volumes: true };

    private string Program => $"{inputs.Package.Home}/ballast";

    public async Task<Survey> RunAsync(CancellationToken cancel)
    {
        var survey = Survey.Of(_file) with
        {
            Manifests = inputs.AddOns.Manifests.Files.Count,
            Restore = inputs.Restore?.Facts,
            Run = AppliedFile.Of(_file, inputs.Package.Version, time),
        };
        survey = await OfFileAsync(survey, $"Check {ClusterMachines.Count(machines.Hosts.Count)}", cancel);
        return await new AddOnSurveyor(inputs.AddOns, machines.Agents).RunAsync(survey, progress, cancel);
    }

    /// <summary>
    /// Without add-ons: the API has confirmed those, and controllers may have changed them since. An endpoint that this run has replaced
    /// is for a later one to prune, and so is its BGP.
    /// </summary>
    public async Task<Survey> AgainAsync(CancellationToken cancel) =>
        await OfFileAsync(Survey.Of(_file), "Compare with the file again", cancel) with
        {
            Prune = inputs.Options.Prune & ~(PruneScope.Endpoint | PruneScope.Bgp),
        };

    private async Task<Survey> OfFileAsync(Survey survey, string title, CancellationToken cancel)
    {
        survey = survey with
        {
            Backups = inputs.Backups,
            Monitoring = inputs.Monitoring,
            Prune = inputs.Options.Prune,
            Version = inputs.Package.Version,
            MayDowngrade = inputs.Options.Downgrade,
        };
        await progress.RunAsync("", title, async () =>
        {
            survey = await WithClusterAsync(survey with { Hosts = await InspectAsync(machines.Hosts, cancel) }, cancel);
            // A file that does not mention backups keeps the cluster's setting, which was not known when the hosts were asked.
            if (!_backsUpVolumes && new BackupPlanner(survey).Wanted is { Settings.Volumes: true })
            {
                _backsUpVolumes = true;
                survey = await WithClusterAsync(survey with { Hosts = await InspectAsync(machines.Hosts, cancel) }, cancel);
            }
            survey = await ComparedAsync(survey, cancel);
            survey = survey with { Hosts = await new PortSurvey(_file, machines, inputs.Options.Parallel).RunAsync(survey, cancel) };
            if (survey is { Cluster: null, Restore: { IsTest: false } backup })
                survey = survey with { Restore = backup with { SignOfLife = await SignOfLifeAsync(survey, cancel) } };
            if (survey.Prunes(PruneScope.Hosts))
                survey = await WithOthersAsync(survey, cancel);
            else if (survey.Cluster?.ExternalEtcd is not null && _file.Cluster.ExternalEtcd is null)
                progress.Warn(
                    "",
                    "etcd is external, but not in the file: if Ballast has set it up, --prune=hosts moves it to the control planes"
                );
            survey = await DrainSurveyor.RunAsync(survey, machines.Agents, cancel);
        });
        return survey;
    }

    /// <summary>Only the hosts and the cluster as they are, for a run that leaves the file's other differences alone.</summary>
    public async Task<Survey> OfHostsAsync(CancellationToken cancel)
    {
        var survey = new Survey(_file.Cluster.ClusterName, []);
        await progress.RunAsync("", $"Check {ClusterMachines.Count(machines.Hosts.Count)}", async () =>
        {
            survey = survey with { Hosts = await InspectAsync(machines.Hosts, cancel) };
            var surveyor = new ClusterSurveyor(new(Cluster: null, survey.HasEtcdHosts));
            (survey, machines.Agents.Acting) = await surveyor.RunAsync(survey, machines.Hosts, cancel);
            survey = await ComparedAsync(survey, cancel);
        });
        return survey;
    }

    /// <summary>Nothing is uploaded to the hosts of an etcd that Ballast did not set up, and the plan never learns of them.</summary>
    private async Task<Survey> WithOthersAsync(Survey survey, CancellationToken cancel)
    {
        var others = await machines.AddUnlistedAsync(Unlisted(survey), cancel);
        var ofEtcd = others.Where(host => host.Entry.Role == ClusterFileRole.Etcd).ToList();
        var records = ofEtcd
            .Where(host => host.ConnectionError is null)
            .Select(host => host.ReadFileAsync(host.Paths.EtcdHostConfiguration, cancel));
        if (
            ofEtcd.Count == 0
            || new Roster(survey).Voters.Any(host => host.Facts!.Setup!.Role == ClusterFileRole.Etcd)
            || (await Task.WhenAll(records)).Any(record => record is not null)
        )
            return survey with { Others = await InspectAsync(others, cancel) };
        progress.Warn("", "etcd is left as it is: none of its hosts can be reached, or Ballast did not set them up");
        return survey with
        {
            Cluster = survey.Cluster! with { Hosts = [.. survey.Cluster.Hosts.Where(known => known.Role != ClusterFileRole.Etcd)] },
            Others = await InspectAsync([.. others.Except(ofEtcd)], cancel),
        };
    }

    /// <summary>Probes the backup's nodes that the file lacks. A refusal counts, since pods outlive their kubelet.</summary>
    private async Task<string?> SignOfLifeAsync(Survey survey, CancellationToken cancel)
    {
        if (inputs.Restore!.Nodes is not { } nodes)
            return "the backup's Nodes are encrypted, so they cannot be probed";
        if (survey.Hosts.FirstOrDefault(host => host is { Role: ClusterFileRole.ControlPlane, Facts: not null }) is not { } plane)
            return null; // Nothing is restored then.
        var others = nodes.Where(node => !_file.Hosts.Any(host => host.Address.Equals(node.Kubelet.Address))).ToList();
        var probe = new TryPorts([.. others.Select(node => new HostPort($"{node.Kubelet.Address}", node.Kubelet.Port))]);
        return others
            .Zip(await machines[plane.Name].AskAsync(probe, cancel))
            .Where(tried => tried.Second is PortAnswer.Open or PortAnswer.Refused)
            .Select(tried => $"the original's node {tried.First.Node} still answers at {tried.First.Kubelet.Address}")
            .FirstOrDefault();
    }

    private Task<SurveyedHost[]> InspectAsync(IReadOnlyList<Machine> hosts, CancellationToken cancel) =>
        EachAsync(hosts.Count, (i, token) => InspectAsync(hosts[i], token), cancel);

    private async Task<Survey> ComparedAsync(Survey survey, CancellationToken cancel) =>
        survey with
        {
            Hosts = await EachAsync(
                survey.Hosts.Count,
                (i, token) => CompareAsync(survey.Hosts[i], machines.Hosts[i], survey, token),
                cancel
            ),
        };

    private async Task<SurveyedHost[]> EachAsync(int count, Func<int, CancellationToken, Task<SurveyedHost>> ask, CancellationToken cancel)
    {
        var found = new SurveyedHost[count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = inputs.Options.Parallel, CancellationToken = cancel };
        await Parallel.ForAsync(0, count, options, async (i, token) => found[i] = await ask(i, token));
        return found;
    }

    /// <summary>The plan refuses a host of another cluster, and one that has joined as something else.</summary>
    private async Task<SurveyedHost> CompareAsync(SurveyedHost host, Machine machine, Survey survey, CancellationToken cancel)
    {
        host = Named(host, machine, survey.Cluster);
        if (
            host.Facts is not { HasAddress: true, IsFinished: true, Move: null } facts
            || facts.Setup != new JoinedAs(host.Name, host.Address, host.Role)
        )
            return host;
        var mayRevive = survey is { ClusterError: not null, Restore: null } && host.Role != ClusterFileRole.Worker;
        if (!mayRevive && survey.Cluster?.Authorities.Intersect(facts.Authorities).Any() != true)
            return host;
        try
        {
            var request = new CompareHost(HostDocuments.Of(_file, machine.Entry, host.Name, survey.Cluster), facts, Program);
            return host with { Facts = await machine.AskAsync(request, cancel) };
        }
        catch (Exception failed) when (failed is IOException or ClusterException)
        {
            return Failed(host, failed);
        }
    }

    private async Task<SurveyedHost> InspectAsync(Machine machine, CancellationToken cancel)
    {
        var entry = machine.Entry;
        var unavailable = new SurveyedHost(machine.Name, $"{entry.Address}", entry.Role, null)
        {
            Metadata = NodeMetadata.Of(entry),
            Zone = _file.SettingsOf(entry).Zone,
            CertSans = [.. _file.SettingsOf(entry).NodeIPs, .. entry.CertSans],
        };
        if (machine.ConnectionError is { } error)
            return Failed(unavailable, error);
        try
        {
            var isInstalled = await machine.Installation.PrepareAsync(
                inputs.Package,
                work => progress.RunAsync(machine.Name, "Upload ballast", work),
                cancel
            );
            var files = inputs.Files.GetValueOrDefault(entry, []).Select(file => file with { Text = FileChecks.HashOf(file.Text) });
            var request = new InspectHost(HostEntry.Of(_file, entry), DocumentsFor(_file, entry), Program, [.. files])
            {
                ExtraPackages = _file.Packages,
                BacksUpVolumes = _backsUpVolumes,
                Alertmanager = _file.ControlPlanes.Contains(entry) ? inputs.Monitoring?.Alertmanager : null,
                Archives = inputs.Options.Archives is { } folder
                    ? [.. Directory.GetFiles(folder).Select(file => Path.GetFileName(file))]
                    : [],
            };
            var facts = await machine.AskAsync(request, cancel);
            return unavailable with
            {
                Name = entry.Name ?? facts.Setup?.Name ?? facts.HostName,
                Facts = facts,
                IsInstalled = isInstalled,
                ClockAhead = facts.Now - time.GetUtcNow(),
            };
        }
        catch (Exception failed) when (failed is IOException or ClusterException)
        {
            return Failed(unavailable, failed);
        }
    }

    private static SurveyedHost Failed(SurveyedHost host, Exception why) =>
        host with
        {
            Facts = null,
            Error = why.Message,
            IsDown = why is SshException { Failure: SshFailure.Unreachable },
        };

    public static ClusterDocuments DocumentsFor(ClusterFile file, ClusterFileHost host) =>
        ClusterDocuments.Of(host.Role == ClusterFileRole.Etcd ? file.ClusterOfEtcdHosts : file.Cluster);

    private async Task<Survey> WithClusterAsync(Survey survey, CancellationToken cancel)
    {
        var mayChangeEtcd = survey.HasEtcdHosts || (survey.Prunes(PruneScope.Hosts) && _file.Cluster.ExternalEtcd is null);
        var request = new DescribeCluster(ClusterDocuments.Of(_file.Cluster), mayChangeEtcd) { SkipPhases = _file.SkipPhases };
        (survey, var answered) = await new ClusterSurveyor(request).RunAsync(survey, machines.Hosts, cancel);
        machines.Agents.Acting = answered ?? machines.Agents.Acting;
        return survey;
    }

    /// <summary>A host that is down and has no name in the file goes by that of its Node.</summary>
    private static SurveyedHost Named(SurveyedHost host, Machine machine, ClusterFacts? cluster)
    {
        if (host.Facts is null && machine.Entry.Name is null && cluster?.Hosts.FirstOrDefault(k => k.Address == host.Address) is { } known)
            host = host with { Name = known.Name };
        machine.NodeName = host.Name;
        return host;
    }

    /// <summary>The file no longer says how to reach them, so they get its defaults.</summary>
    private IEnumerable<ClusterFileHost> Unlisted(Survey survey) =>
        from known in new Roster(survey).Unlisted
        where known.Address.Length > 0
        select new ClusterFileHost
        {
            Name = known.Name,
            Address = IPAddress.Parse(known.Address),
            Role = known.Role,
            Ssh = _file.Ssh with { Host = known.Address },
        };
}
