using System.Net;
using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Admin.Status;

/// <summary>
/// Queries every part of a cluster concurrently. An unresponsive part is listed as a problem and never fails the whole read, because status
/// is most needed when something is broken.
/// </summary>
/// <param name="source">The source of host status.</param>
public sealed class StatusReader(IStatusSource source, TimeProvider time)
{
    /// <summary>A load balancer has found a ready server by then.</summary>
    private static readonly TimeSpan UntilBalanced = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    /// <exception cref="ClusterException">Too little of the cluster responds to report a status.</exception>
    public async Task<ClusterStatus> ReadAsync(CancellationToken cancel)
    {
        var probes = new StatusProbes(time, cancel);
        var now = time.GetUtcNow();
        var asked = probes.RunAsync("the leader leases", AskApiAsync, (null, RemediationStatus.None, []));
        // If the API does not answer, the probe above says so.
        var clocks = new StatusProbes(time, cancel).RunAsync("", AskClocksAsync, []);
        var local = LocalProblems.OfAsync([.. source.Files], source.Flags, time, cancel);
        var readiness = new ComponentReadiness(source.Flags, time);
        var degraded = Task.WhenAll(source.Files.Select(host => readiness.DegradedOnAsync(host.Name, host.Paths, cancel)));
        var seen = await LookAsync(probes, local, cancel);
        var elsewhere = seen.Hosts.ExceptBy(source.Files.Select(host => host.Name), host => host.Name);
        var servers = readiness.OfApiServersAsync(elsewhere, source.Files.First().Paths, cancel);
        var ofMetrics = ApiServerMetrics.ProblemsAsync(source, Serving(seen), time, cancel);
        var backups = new StatusProbes(time, cancel).RunAsync("", token => StoppedBackups.FindAsync(source, seen.Hosts, token), []);
        var proxies = await new ProxyReports().ProblemsAsync(seen.Hosts, cancel);
        var (leases, remediation, ofApi) = await asked;
        var leaders = leases is null ? [] : LeaderStatus.Of(leases, seen.Hosts);
        var status = seen with
        {
            Leaders = leaders,
            Remediation = remediation,
            Certificates = [.. Certificates().OrderBy(c => c.NotAfter)],
            Keys = [.. source.Files.Select(host => SharedKeys.Of(host.Name, host.Paths)).OfType<SharedKeys>()],
            EncryptionKeys = [.. source.Files.Select(host => EncryptionKeyStatus.Of(host.Name, host.Paths)).OfType<EncryptionKeyStatus>()],
            // What a component or its log says is worth more than what the API has noticed of the same.
            HostProblems = [.. proxies.Concat(await local).Concat(await servers).Concat(seen.HostProblems).DistinctBy(p => p.Summary)],
            Observed =
            [
                .. probes.Unanswered.Select(noAnswer => new Problem(HealthChecks.Endpoint, noAnswer) { IsUnknown = true }),
                .. Restore(),
                .. await clocks,
                .. seen.Observed,
                .. leaders.Select(leader => OfLeader(leader, leases!, now)).OfType<Problem>(),
                .. await ofMetrics,
                .. ofApi,
                // Without the API no component can watch anything, and that is no news.
                .. leases is null ? [] : (await degraded).SelectMany(problems => problems),
                .. await backups,
                .. source.Files.SelectMany(h => OpenKeys.On(h.Paths)).Select(open => new Problem(HealthChecks.Certificates, open)),
            ],
        };
        return Judged(await BalancedAsync(status, cancel));
    }

    /// <summary>Only what one host's own files and components show. Any host can tell that, whatever its role.</summary>
    public static async Task<ClusterStatus> ReadHostAsync(string name, HostPaths paths, TimeProvider time, CancellationToken cancel)
    {
        var status = new ClusterStatus(name, "", "", "")
        {
            Certificates = [.. CertificateStatus.Of(name, paths)],
            HostProblems = [.. await LocalProblems.OfAsync([(name, paths)], paths.Flags, time, cancel)],
        };
        return status with
        {
            Problems = [.. status.HostProblems.Select(p => p.ToString()), .. Expiring(status, time), .. OpenKeys.On(paths)],
        };
    }

    private static IEnumerable<HostStatus> Serving(ClusterStatus status) =>
        from host in status.Hosts
        where host.Runs("kube-apiserver") && IPAddress.IsValid(host.Address)
        where !status.Backends.Any(backend => backend.Address == host.Backend && backend.State != "Ready")
        select host;

    private ClusterStatus Judged(ClusterStatus status)
    {
        status = status with { Budget = FailureBudget.Of(status) };
        string[] problems = [.. HealthChecks.Run(status).Select(problem => problem.Sentence), .. Expiring(status, time)];
        return status with { Problems = problems is [] && status.Budget.MayFail < 0 ? [status.Budget.Summary] : problems };
    }

    /// <summary>When no API server answers, the host itself may know why.</summary>
    private async Task<ClusterStatus> LookAsync(StatusProbes probes, Task<IEnumerable<HostProblem>> local, CancellationToken cancel)
    {
        try
        {
            return await source.LookAsync(probes, cancel);
        }
        catch (ClusterException unavailable)
        {
            var causes = (await local).Select(problem => $"; {problem.Summary} ({problem.Evidence})");
            throw new ClusterException(unavailable.Message + string.Concat(causes), unavailable.ExitCode, unavailable)
            {
                Hint = unavailable.Hint,
            };
        }
    }

    /// <summary>A load balancer that avoids a server while all is ready may only be a probe behind.</summary>
    private async Task<ClusterStatus> BalancedAsync(ClusterStatus status, CancellationToken cancel)
    {
        var poll = new Poll(PollEvery, UntilBalanced, time);
        while (status is { Observed: [], HostProblems: [] } && status.Backends.Any(b => b.State != "Ready") && await poll.NextAsync(cancel))
        {
            var now = await new StatusProbes(time, cancel).RunAsync("", token => source.BackendsAsync(null, token), status.Backends);
            status = status with { Backends = [.. now.IntersectBy(status.Backends.Select(b => b.Address), b => b.Address)] };
        }
        return status;
    }

    private static IEnumerable<string> Expiring(ClusterStatus status, TimeProvider time) =>
        from certificate in status.Certificates
        where certificate.NotAfter < time.GetUtcNow() + CertificateStatus.RenewWithin
        let verb = certificate.NotAfter < time.GetUtcNow() ? "expired" : "expires"
        select $"{certificate.Name} on {certificate.Host} {verb} on {certificate.NotAfter:u}";

    private IEnumerable<CertificateStatus> Certificates() =>
        from host in source.Files
        from certificate in CertificateStatus.Of(host.Name, host.Paths)
        select certificate with
        {
            ExternallyManaged = certificate.Authority is { } ca && !source.Files.Any(h => File.Exists(h.Paths.Pki(ca + ".key"))),
        };

    private IEnumerable<Problem> Restore() =>
        source.Journals.Obstacle is { } obstacle ? [new(HealthChecks.ControlPlanes, $"{obstacle.Message}: {obstacle.Hint}")] : [];

    private static Problem? OfLeader(LeaderStatus leader, IList<V1Lease> leases, DateTimeOffset now) =>
        leader.Holder.Length == 0
            ? new(HealthChecks.LeaderElection, $"nobody holds the lease {leader.Lease}")
            : HealthChecks.OfLease(leases.First(lease => lease.Name() == leader.Lease), now);

    private IEnumerable<Problem> OfBindings(MissingBindings missing)
    {
        if (missing.Names is [_, ..] names)
            yield return Missing("ClusterRoleBindings", names, "rbac reconcile");
        if (missing.Roles is [_, ..] roles)
            yield return Missing("ClusterRoles", roles, "upgrade apply");

        Problem Missing(string kind, IReadOnlyList<string> lost, string command) =>
            new(
                HealthChecks.ControlPlanes,
                $"{kind} that the cluster needs are missing",
                NodeProblems.Some(lost),
                $"ballast {command}{source.Flags}"
            );
    }

    private async Task<IEnumerable<Problem>> AskClocksAsync(CancellationToken cancel)
    {
        using var api = ClientFactory.Create(source.Kubeconfig, "ballast");
        var heartbeats = await api.Resources<V1Lease>().ListCachedAsync(new("kube-node-lease"), cancel);
        if (NodeClocks.Problems(heartbeats, time.GetUtcNow().UtcDateTime).ToList() is [_, ..] ofNodes)
            return ofNodes;
        using var response = await api.GetRawAsync("/version", cancel);
        return NodeClocks.OfApiServer(response.Headers.Date, time.GetUtcNow().UtcDateTime);
    }

    private async Task<(IList<V1Lease>? Leases, RemediationStatus Remediation, IReadOnlyList<Problem> Problems)> AskApiAsync(
        CancellationToken cancel
    )
    {
        using var api = ClientFactory.Create(source.Kubeconfig, "ballast");
        var leases = await api.Resources<V1Lease>().ListAsync(new ListScope("kube-system"), cancel);
        var log = await RemediationLog.ReadAsync(api, cancel);
        var remediation = RemediationStatus.Of(log, time.GetUtcNow()).Recent(time.GetUtcNow());
        var bindings = await MissingBindings.FindAsync(api, cancel) is { } missing ? OfBindings(missing) : [];
        var requests = await PendingServingRequests.FindAsync(api, time.GetUtcNow().UtcDateTime, cancel);
        var outdated = await OutdatedServers.FindAsync(api, source.Files.First().Paths, cancel);
        return (
            leases.Items,
            remediation,
            [.. bindings, .. requests, .. outdated, .. await UnfinishedChanges.FindAsync(api, source.Flags, cancel)]
        );
    }
}
