using System.Net;
using System.Text;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Status;
using Ballast.ApiMachinery.Serialization;
using Ballast.Apply.Agent;
using Ballast.Apply.Machines;
using Ballast.Apply.Ssh;
using Ballast.Monitoring.Doctor;

namespace Ballast.Apply.Operations;

/// <summary>
/// <c>status</c> and <c>doctor</c> of all machines: each control plane says what it sees of the cluster, and every other host what its own
/// files and daemons show. A host that cannot be asked is one more problem.
/// </summary>
public sealed class MachineStatus(ClusterMachines machines)
{
    private const string Check = "ssh";

    /// <exception cref="ClusterException">No control plane can tell.</exception>
    public async Task<ClusterStatus> ReadAsync(CancellationToken cancel)
    {
        var answers = await ClusterMachines.OnEachAsync(
            machines.Hosts,
            (host, token) => IsControlPlane(host) ? host.Ballast.AskAsync<ClusterStatus>(["status"], token) : OwnAsync(host, token),
            cancel
        );
        var status = Merge(answers, machines.Flags);
        var outdated = await ClusterMachines.OnEachAsync(
            [.. answers.Where(answer => answer.Failure is null).Select(answer => answer.Host)],
            (host, token) => OutdatedAsync(host, status, token),
            cancel
        );
        var said = answers.SelectMany(answer => answer.Value?.Problems ?? []);
        var unsaid = outdated.Select(answer => answer.Problem ?? answer.Value).OfType<string>().Except(said);
        var keys = await KeysAsync(answers, cancel);
        return status with
        {
            Keys = keys,
            Problems = [.. SharedKeys.Problems(keys).Select(problem => problem.Sentence), .. status.Problems, .. unsaid],
        };
    }

    /// <exception cref="ClusterException">No control plane can tell.</exception>
    public async Task<Diagnosis> DiagnoseAsync(CancellationToken cancel)
    {
        var own = ClusterMachines.OnEachAsync([.. machines.Hosts.Except(machines.ControlPlanes)], OwnAsync, cancel);
        var etcd = await EtcdHostsAsync(cancel);
        var views = await ClusterMachines.OnEachAsync(machines.ControlPlanes, AskAsync, cancel);
        var diagnosis = Merge(views, await own);
        var keys = SharedKeys.Problems(await KeysAsync(views, cancel));
        var others = diagnosis.Findings.Where(f => f.Severity != Severity.Ok || keys.All(problem => problem.Check != f.Check));
        return diagnosis with { Findings = [.. keys.Select(Finding.Of).Concat(others).OrderByDescending(f => f.Severity)] };

        async Task<Diagnosis> AskAsync(Machine host, CancellationToken token)
        {
            try
            {
                return await host.Ballast.AskAsync<Diagnosis>(
                    etcd is [] ? ["doctor"] : ["doctor", "--etcd-hosts", JsonCodec.Default.Serialize(etcd)],
                    token
                );
            }
            catch (ClusterException) when (etcd is not [])
            {
                // An older build lacks the flag, and reports those checks as unknown.
                return await host.Ballast.AskAsync<Diagnosis>(["doctor"], token);
            }
        }
    }

    /// <summary>Of each control plane that SSH has reached. A build before 0.12.0 cannot tell, and is left out.</summary>
    private static async Task<SharedKeys[]> KeysAsync<T>(IEnumerable<HostAnswer<T>> asked, CancellationToken cancel)
    {
        var answers = await ClusterMachines.OnEachAsync(
            [.. asked.Where(answer => answer.Failure is not SshException).Select(answer => answer.Host).Where(IsControlPlane)],
            (host, token) => host.Ballast.AskAsync(new DescribeKeys(), token),
            cancel
        );
        return [.. answers.SelectMany(answer => answer.Value ?? [])];
    }

    /// <summary>A build that knows no revocations cannot say so itself.</summary>
    private static async Task<string?> OutdatedAsync(Machine host, ClusterStatus status, CancellationToken cancel)
    {
        var manifest = host.Paths.Manifest(IsControlPlane(host) ? "kube-apiserver" : HostBalancer.Component);
        var found = await host.RunAsync(new("sh", "-c", """[ -d "$0" ] && cat "$1" """, host.Paths.Pki("ca.revoked"), manifest), cancel);
        var name = status.Hosts.FirstOrDefault(known => known.Address == $"{host.Entry.Address}")?.Name ?? host.Name;
        return found.Output.Length == 0 ? null : OutdatedServers.Of(name, ManifestDifference.Parse(found.Output, manifest))?.Sentence;
    }

    private async Task<EtcdHostFacts[]> EtcdHostsAsync(CancellationToken cancel)
    {
        var commands = await ClusterMachines.OnEachAsync(
            [.. machines.Hosts.Where(host => host.Entry.Role == ClusterFileRole.Etcd)],
            async (host, token) =>
                await host.ReadFileAsync(host.Paths.Manifest("etcd"), token) is { } manifest
                    ? ManifestDifference.CommandOf(ManifestDifference.Parse(Encoding.UTF8.GetString(manifest)))
                    : [],
            cancel
        );
        return [.. commands.Select(c => new EtcdHostFacts(c.Host.Name, $"{c.Host.Entry.Address}", c.Host.Entry.Zone ?? "", c.Value ?? []))];
    }

    /// <summary>A control plane that is cut off sees an outage, so the picture is that of the one that sees most.</summary>
    internal static ClusterStatus Merge(IReadOnlyList<HostAnswer<ClusterStatus>> answers, string flags)
    {
        var given = answers.Where(answer => answer.Failure is null).ToList();
        var views = given.Where(answer => IsControlPlane(answer.Host)).ToList();
        var best = views
            .Select(view => view.Value!)
            .MaxBy(status => (HasTwoHistories(status.Budget), status.Budget.MayFail, -status.Problems.Count))
            ?? throw HostAnswer.Failure("no control plane can tell", answers.Where(answer => IsControlPlane(answer.Host)));
        var seen = given
            .SelectMany(answer => answer.Value!.Problems, (answer, problem) => (answer.Host, Problem: problem))
            .GroupBy(said => said.Problem, said => said.Host)
            .Select(by => views.TrueForAll(view => by.Contains(view.Host)) ? by.Key : $"seen on {ClusterMachines.Names(by)}: {by.Key}");
        var missing = answers
            .Select(answer => answer.Host)
            .Where(host => !best.Hosts.Any(known => IPAddress.TryParse(known.Address, out var at) && at.Equals(host.Entry.Address)))
            .Select(host => $"{host.Name} is in the file, but not in the cluster; try: ballast apply{flags}");
        EncryptionKeyStatus[] keys = [.. views.SelectMany(view => view.Value!.EncryptionKeys)];
        return best with
        {
            Hosts =
            [
                .. best.Hosts.Select(host => IsUnreachable(host, best, answers) ? host with { State = HostStatus.Unreachable } : host),
            ],
            Certificates = [.. given.SelectMany(answer => answer.Value!.Certificates).OrderBy(certificate => certificate.NotAfter)],
            HostProblems = [.. given.SelectMany(answer => answer.Value!.HostProblems).DistinctBy(problem => problem.Summary)],
            EncryptionKeys = keys,
            Problems =
            [
                .. answers.Select(answer => answer.Problem).OfType<string>(),
                .. missing,
                .. EncryptionKeyStatus.Problems(keys).Select(problem => problem.Sentence),
                .. seen,
            ],
        };
    }

    internal static Diagnosis Merge(IReadOnlyList<HostAnswer<Diagnosis>> views, IReadOnlyList<HostAnswer<ClusterStatus>> others)
    {
        var given = views
            .Select(view => view.Value)
            .OfType<Diagnosis>()
            .OrderByDescending(view => (HasTwoHistories(view.Budget), view.Budget?.MayFail ?? -2))
            .ToList();
        if (given.Count == 0)
            throw HostAnswer.Failure("no control plane can tell", views);
        EncryptionKeyStatus[] keys = [.. given.SelectMany(view => view.EncryptionKeys)];
        given[0] = given[0] with
        {
            EncryptionKeys = keys,
            Findings = [.. given[0].Findings, .. EncryptionKeyStatus.Problems(keys).Select(Finding.Of)],
        };
        if (given.Count == views.Count && others.All(other => other.Failure is null))
            given = given.ConvertAll(view => view with { Findings = [.. view.Findings.Select(WithAllHostsAsked)] });
        var hosts = views
            .Select(view => view.Problem)
            .Concat(others.Select(other => other.Problem))
            .OfType<string>()
            .Concat(others.SelectMany(other => other.Value?.Problems ?? [], (other, problem) => $"seen on {other.Host.Name}: {problem}"))
            .Select(problem => new Finding(Severity.Warning, problem))
            .DefaultIfEmpty(new(Severity.Ok, "every host of the file answers"))
            .Select(finding => finding with { Check = Check });
        var checks = given.SelectMany(view => view.Findings).Select(finding => finding.Check).Distinct();
        return given[0] with
        {
            Findings = [.. checks.SelectMany(check => FindingsOf(check, given)).Concat(hosts).OrderByDescending(f => f.Severity)],
        };
    }

    private static bool HasTwoHistories(FailureBudget? budget) =>
        budget is not null && (budget.HasTwoHistories || LegacyMessages.HasTwoHistories(budget));

    /// <summary>Its Node says otherwise for most of a minute.</summary>
    private static bool IsUnreachable(HostStatus host, ClusterStatus status, IEnumerable<HostAnswer<ClusterStatus>> answers) =>
        status.Etcd.Any(member => member.Name == host.Name && !member.Healthy)
        && answers.Any(answer =>
            answer.Failure is SshException { Failure: SshFailure.Unreachable } && $"{answer.Host.Entry.Address}" == host.Address
        );

    /// <summary>Each control plane says that it could not see the others' files. Together, the hosts have seen all.</summary>
    private static Finding WithAllHostsAsked(Finding finding) =>
        finding.IsOfOtherHosts || LegacyMessages.IsOfOtherHosts(finding)
            ? new(Severity.Ok, "the certificates of every host were checked") { Check = finding.Check }
            : finding;

    /// <summary>All that is wrong, whoever has seen it. If nothing is, the words of the first that could look.</summary>
    private static IEnumerable<Finding> FindingsOf(string check, List<Diagnosis> views)
    {
        var each = views.ConvertAll(view => view.Findings.Where(finding => finding.Check == check).ToList());
        var first = each.Find(findings => findings.Count > 0 && findings.TrueForAll(f => f.Severity != Severity.Unknown)) ?? each[0];
        var all = first.Concat(each.SelectMany(findings => findings).Where(f => f.Severity >= Severity.Warning)).ToList();
        return all.Where(f => f.Severity != Severity.Ok || all.TrueForAll(other => other.Severity < Severity.Warning))
            .DistinctBy(f => f.Summary);
    }

    private static async Task<ClusterStatus> OwnAsync(Machine host, CancellationToken cancel)
    {
        await host.ConnectAsync(cancel);
        return await host.Ballast.AskAsync<ClusterStatus>(["status", "--this-host", host.Name], cancel);
    }

    private static bool IsControlPlane(Machine host) => host.Entry.Role == ClusterFileRole.ControlPlane;
}
