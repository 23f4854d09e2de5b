using System.Net;
using System.Security.Cryptography;
using System.Text;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Apply.AddOns;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Plans;
using Ballast.Apply.Ssh;

namespace Ballast.Apply.Machines;

/// <summary>Asks every host what it is, and one control plane what the cluster is. What fails is a fact too.</summary>
internal sealed class Surveyor(Inputs inputs, Fleet fleet, IApplyProgress progress, TimeProvider time)
{
    private readonly ClusterFile _file = inputs.File;

    public async Task<Survey> RunAsync(CancellationToken cancel)
    {
        var survey = new Survey(_file.Cluster.ClusterName, [])
        {
            Configuration = _file.Cluster,
            Backups = inputs.Backups,
            NamesBackups = _file.Given.Contains("backups"),
            NamesChangeLog = _file.Backups.NamesChangeLog,
            EncryptSecrets = _file.Given.Contains("encryptSecrets") ? _file.EncryptSecrets : null,
            Monitoring = inputs.Monitoring,
            Manifests = inputs.AddOns.Manifests.Files.Count,
            Restore = inputs.Restore?.Facts,
            Prune = inputs.Options.Prune,
            Version = inputs.Package.Version,
        };
        await progress.RunAsync("", $"Check {Fleet.Count(fleet.Hosts.Count)}", async () =>
        {
            survey = await WithClusterAsync(survey with { Hosts = await InspectAsync(fleet.Hosts, cancel) }, cancel);
            survey = survey with { Hosts = [.. survey.Hosts.Zip(fleet.Hosts, (host, way) => Named(host, way, survey.Cluster))] };
            survey = survey with { Hosts = await new PortSurvey(_file, fleet, inputs.Options.Parallel).RunAsync(survey, cancel) };
            if (survey is { Cluster: null, Restore: { IsTest: false } backup })
                survey = survey with { Restore = backup with { SignOfLife = await SignOfLifeAsync(survey, cancel) } };
            if (survey.Prunes(PruneScope.Hosts))
                survey = await WithOthersAsync(survey, cancel);
            else if (survey.Cluster?.ExternalEtcd is not null && _file.Cluster.ExternalEtcd is null)
                progress.Warn(
                    "",
                    "etcd is external, but not in the file: if Ballast has set it up, --prune=hosts moves it to the control planes"
                );
        });
        return await new AddOnSurveyor(inputs.AddOns, fleet).RunAsync(survey, progress, cancel);
    }

    /// <summary>Only the hosts and the cluster as they are, for a run that leaves the file's other differences alone.</summary>
    public async Task<Survey> OfHostsAsync(CancellationToken cancel)
    {
        var survey = new Survey(_file.Cluster.ClusterName, []);
        await progress.RunAsync("", $"Check {Fleet.Count(fleet.Hosts.Count)}", async () =>
        {
            survey = survey with { Hosts = await InspectAsync(fleet.Hosts, cancel) };
            var surveyor = new ClusterSurveyor(new(Cluster: null, survey.HasEtcdHosts));
            (survey, fleet.ControlPlane) = await surveyor.RunAsync(survey, fleet.Hosts.Select(host => host.Machine), cancel);
            survey = survey with { Hosts = [.. survey.Hosts.Zip(fleet.Hosts, (host, way) => Named(host, way, survey.Cluster))] };
        });
        return survey;
    }

    /// <summary>Nothing is uploaded to the hosts of an etcd that Ballast did not set up, and the plan never learns of them.</summary>
    private async Task<Survey> WithOthersAsync(Survey survey, CancellationToken cancel)
    {
        var others = await fleet.ConnectAsync([.. Unlisted(survey)], cancel);
        var ofEtcd = others.Where(host => host.Entry.Role == ClusterFileRole.Etcd).ToList();
        var records = ofEtcd
            .Where(host => host.Error is null)
            .Select(host => host.Machine.Host)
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
            .Zip(await fleet[plane.Name].Machine.AskAsync(probe, cancel))
            .Where(tried => tried.Second is PortAnswer.Open or PortAnswer.Refused)
            .Select(tried => $"the original's node {tried.First.Node} still answers at {tried.First.Kubelet.Address}")
            .FirstOrDefault();
    }

    private async Task<SurveyedHost[]> InspectAsync(IReadOnlyList<FleetHost> hosts, CancellationToken cancel)
    {
        var found = new SurveyedHost[hosts.Count];
        await Parallel.ForAsync(
            0,
            hosts.Count,
            new ParallelOptions { MaxDegreeOfParallelism = inputs.Options.Parallel, CancellationToken = cancel },
            async (i, token) => found[i] = await InspectAsync(hosts[i], token)
        );
        return found;
    }

    private async Task<SurveyedHost> InspectAsync(FleetHost host, CancellationToken cancel)
    {
        var (entry, machine) = (host.Entry, host.Machine);
        var silent = new SurveyedHost(machine.Name, $"{entry.Address}", entry.Role, null)
        {
            Metadata = NodeMetadata.Of(entry),
            Zone = _file.SettingsOf(entry).Zone,
            CertSans = [.. _file.SettingsOf(entry).NodeIPs, .. entry.CertSans],
        };
        if (host.Error is { } error)
            return Failed(error);
        try
        {
            var isInstalled = await host.Installation.PrepareAsync(work => progress.RunAsync(machine.Name, "Upload ballast", work), cancel);
            var files = inputs.Files.GetValueOrDefault(entry, []).ToDictionary(file => file.Path, file => HashOf(file.Text));
            var request = new InspectHost(HostEntry.Of(_file, entry), DocumentsFor(_file, entry), $"{inputs.Package.Home}/ballast", files)
            {
                Alertmanager = _file.ControlPlanes.Contains(entry) ? inputs.Monitoring?.Alertmanager : null,
                Archives = inputs.Options.Archives is { } folder
                    ? [.. Directory.GetFiles(folder).Select(file => Path.GetFileName(file))]
                    : [],
            };
            var facts = await machine.AskAsync(request, cancel);
            return silent with
            {
                Name = entry.Name ?? facts.Setup?.Name ?? facts.HostName,
                Facts = facts,
                IsInstalled = isInstalled,
                ClockAhead = facts.Now - time.GetUtcNow(),
            };
        }
        catch (Exception failed) when (failed is IOException or ClusterException)
        {
            return Failed(failed);
        }

        SurveyedHost Failed(Exception why) =>
            silent with
            {
                Error = why.Message,
                IsDown = why is SshException { Failure: SshFailure.Unreachable },
            };
    }

    public static ClusterDocuments DocumentsFor(ClusterFile file, ClusterFileHost host) =>
        ClusterDocuments.Of(host.Role == ClusterFileRole.Etcd ? file.ClusterOfEtcdHosts : file.Cluster);

    private async Task<Survey> WithClusterAsync(Survey survey, CancellationToken cancel)
    {
        var mayChangeEtcd = survey.HasEtcdHosts || (survey.Prunes(PruneScope.Hosts) && _file.Cluster.ExternalEtcd is null);
        var request = new DescribeCluster(ClusterDocuments.Of(_file.Cluster), mayChangeEtcd);
        var machines = fleet.Hosts.Select(host => host.Machine);
        (survey, fleet.ControlPlane) = await new ClusterSurveyor(request).RunAsync(survey, machines, cancel);
        return survey;
    }

    /// <summary>A host that is down and has no name in the file goes by that of its Node.</summary>
    private static SurveyedHost Named(SurveyedHost host, FleetHost way, ClusterFacts? cluster)
    {
        if (host.Facts is null && way.Entry.Name is null && cluster?.Hosts.FirstOrDefault(k => k.Address == host.Address) is { } known)
            host = host with { Name = known.Name };
        way.Machine.Name = host.Name;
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

    private static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
