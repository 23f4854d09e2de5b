using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.Client;
using Ballast.Client.Remediation;
using k8s.Models;

namespace Ballast.Admin.Status;

/// <summary>A source of host status: their own files and processes, or what the API says of them.</summary>
public interface IStatusSource
{
    /// <summary>The kubeconfig for API queries.</summary>
    string Kubeconfig { get; }

    RestoreJournals Journals { get; }

    /// <summary>The hosts whose files can be read.</summary>
    IEnumerable<(string Name, HostPaths Paths)> Files { get; }

    /// <summary>Reads the cluster's hosts, etcd members and load balancers, and any host problems.</summary>
    /// <exception cref="ClusterException">Too little of the cluster responds to report a status.</exception>
    Task<ClusterStatus> LookAsync(StatusProbes probes, CancellationToken cancel);

    /// <summary>The API servers as a load balancer sees them. Cheap enough to ask every second.</summary>
    /// <param name="front">The host of the load balancer to ask; null for any.</param>
    /// <exception cref="HttpRequestException">It does not answer.</exception>
    Task<IReadOnlyList<BackendStatus>> BackendsAsync(string? front, CancellationToken cancel);
}

/// <summary>
/// Queries every part of a cluster concurrently. An unresponsive part is listed as a problem and never fails the whole read, because status
/// is most needed when something is broken.
/// </summary>
/// <param name="source">The source of host status.</param>
public sealed class StatusReader(IStatusSource source, TimeProvider time)
{
    public async Task<ClusterStatus> ReadAsync(CancellationToken cancel)
    {
        var probes = new StatusProbes(time, cancel);
        var asked = probes.RunAsync("the leader leases", AskApiAsync, (null, RemediationStatus.None));
        var local = LocalProblems.OfAsync([.. source.Files], time, cancel);
        var seen = await source.LookAsync(probes, cancel);
        var proxies = await new ProxyReports().ProblemsAsync(seen.Hosts, cancel);
        var (leases, remediation) = await asked;
        var status = seen with
        {
            Leaders = leases is null ? [] : LeaderStatus.Of(leases, seen.Hosts),
            Remediation = remediation,
            Certificates = [.. Certificates().OrderBy(c => c.NotAfter)],
            // What a host's own log says is worth more than what the API has noticed of the same.
            HostProblems = [.. (await local).Concat(seen.HostProblems).Concat(proxies).DistinctBy(p => p.Summary)],
        };
        var budget = FailureBudget.Of(status);
        string[] problems = [.. probes.Unanswered, .. Restore(), .. seen.Problems, .. Judge(status)];
        return status with { Budget = budget, Problems = problems is [] && budget.MayFail < 0 ? [budget.Summary] : problems };
    }

    /// <summary>Only what one host's own files and daemons show. Any host can tell that, whatever its role.</summary>
    public static async Task<ClusterStatus> ReadHostAsync(string name, HostPaths paths, TimeProvider time, CancellationToken cancel)
    {
        var status = new ClusterStatus(name, "", "", "")
        {
            Certificates = [.. CertificateStatus.Of(name, paths)],
            HostProblems = [.. await LocalProblems.OfAsync([(name, paths)], time, cancel)],
        };
        return status with
        {
            Problems = [.. status.HostProblems.Select(p => p.ToString()), .. Expiring(status, time), .. OpenKeys.On(paths)],
        };
    }

    private static IEnumerable<string> Expiring(ClusterStatus status, TimeProvider time) =>
        from certificate in status.Certificates
        where certificate.NotAfter < time.GetUtcNow() + CertificateStatus.RenewWithin
        select $"{certificate.Name} on {certificate.Host} expires on {certificate.NotAfter:u}";

    private IEnumerable<CertificateStatus> Certificates() =>
        from host in source.Files
        from certificate in CertificateStatus.Of(host.Name, host.Paths)
        select certificate with
        {
            ExternallyManaged = certificate.Authority is { } ca && !source.Files.Any(h => File.Exists(h.Paths.Pki(ca + ".key"))),
        };

    private IEnumerable<string> Restore()
    {
        if (source.Journals.Obstacle is { } obstacle)
            yield return $"{obstacle.Message}: {obstacle.Hint}";
    }

    private IEnumerable<string> Judge(ClusterStatus status)
    {
        if (status.Damage is { } damage)
            yield return $"{damage.Summary} ({damage.Evidence}); try: {damage.Command}";
        foreach (var problem in status.HostProblems)
            yield return problem.ToString();
        if (FailureBudget.SizeOf(status).Problem is { } quorum)
            yield return quorum;
        foreach (var member in status.Etcd.Where(m => !m.Healthy))
            yield return $"etcd@{member.Name}: {member.Error}";
        foreach (var link in EtcdLinks.Problems(status.Etcd))
            yield return link;
        foreach (var alarm in status.Etcd.SelectMany(m => m.Alarms).Distinct())
            yield return $"etcd refuses writes until its alarm is disarmed: {alarm}";
        foreach (var leader in status.Leaders.Where(l => l.Holder.Length == 0))
            yield return $"nobody holds the lease {leader.Lease}";
        foreach (var sentence in Expiring(status, time).Concat(source.Files.SelectMany(h => OpenKeys.On(h.Paths))))
            yield return sentence;
    }

    private async Task<(IList<V1Lease>? Leases, RemediationStatus Remediation)> AskApiAsync(CancellationToken cancel)
    {
        using var api = ClientFactory.Create(source.Kubeconfig, "ballast");
        var leases = await api.Resources<V1Lease>().ListAsync(new ListScope("kube-system"), cancel);
        var log = await RemediationLog.ReadAsync(api, cancel);
        return (leases.Items, RemediationStatus.Of(log, time.GetUtcNow()).Recent(time.GetUtcNow()));
    }
}
