using Ballast.Admin;
using Ballast.Admin.Certificates;
using Ballast.Apply.Agent;
using static Ballast.Apply.Agent.HostAgents;

namespace Ballast.Apply.Revocations;

/// <summary>
/// Lists and revokes client certificates. It takes no change lock, which the holder of a leaked certificate could keep for ever. Each
/// step is safe to repeat.
/// </summary>
public sealed class CertificateRevocation
{
    private readonly IReadOnlyList<IAgent> _reached;

    private CertificateRevocation(IReadOnlyList<IAgent> reached, CertificateInventory inventory)
    {
        _reached = reached;
        Inventory = inventory;
    }

    public CertificateInventory Inventory { get; }

    /// <exception cref="ClusterException">No control plane can be used.</exception>
    public static async Task<CertificateRevocation> SurveyAsync(HostAgents hosts, CancellationToken cancel)
    {
        var answers = await Task.WhenAll(
            hosts.All.Select(host => TryAskAsync(host, new ListHeldCertificates(host.Name, host.AuthoritiesRoot), cancel))
        );
        var reached = answers.Where(answer => answer.Problem is null).Select(answer => answer.Host).ToList();
        var problems = answers.Select(answer => answer.Problem).OfType<string>().ToList();
        if (Array.Find(answers, answer => answer is { Host.IsControlPlane: true, Problem: null }).Value is not { } first)
            throw new ClusterException($"no control plane can be used: {string.Join("; ", problems)}");

        var (api, noAnswer) = await AskAnyAsync(reached, new ListRecordedCertificates(), cancel);
        var expected = hosts.IsWholeCluster ? hosts.All.Select(host => host.Name) : api?.ControlPlanes ?? ["the other control planes"];
        return new(
            reached,
            first with
            {
                Now = answers.Select(answer => answer.Value?.Now).Append(TimeProvider.System.GetUtcNow()).Min()!.Value,
                Replaced = [.. answers.SelectMany(answer => answer.Value?.Replaced ?? [])],
                ControlPlanes = api?.ControlPlanes ?? [],
                Recorded = api?.Recorded,
                Nodes = api?.Nodes ?? [],
                Held = [.. answers.SelectMany(answer => answer.Value?.Held ?? [])],
                Revocations = [.. answers.SelectMany(answer => answer.Value?.Revocations ?? []), .. api?.Revocations ?? []],
                Unreached = [.. expected.Except(reached.Select(host => host.Name))],
                Problems = noAnswer is null ? problems : [.. problems, noAnswer],
            }
        );
    }

    /// <exception cref="ClusterException">The target is unknown, or the control plane would be locked out.</exception>
    public async Task<RevocationPlan> PlanAsync(RevocationTarget target, CancellationToken cancel)
    {
        var plan = RevocationPlan.For(target, Inventory);
        if (Inventory.Recorded is null)
            return plan;
        var owners = new ListAccess(
            [.. plan.Entries.Select(entry => entry.User).Distinct()],
            [.. plan.Certificates.SelectMany(c => c.Groups).Distinct()]
        );
        var (remaining, problem) = await AskAnyAsync(_reached, owners, cancel);
        return problem is null
            ? plan with
            {
                Remaining = remaining,
            }
            : plan with
            {
                Warnings = [.. plan.Warnings, $"bindings and tokens are not listed: {problem}"],
            };
    }

    /// <summary>What a rotation of the CAs has not ended, apart from the one certificate that each node has requested for itself.</summary>
    public async Task<IReadOnlyList<string>> SurvivorsAsync(CancellationToken cancel)
    {
        var nodes = Inventory.Nodes.Select(node => RevocationTarget.NodePrefix + node).ToHashSet();
        var (access, problem) = await AskAnyAsync(_reached, new ListAccess([], ["system:masters"]), cancel);
        return
        [
            .. from certificate in Inventory.List()
            where certificate.Status == CertificateInventory.Valid
            group certificate by certificate.User into user
            from one in user
            where
                one is { RequestedBy: not null, HeldBy: [] }
                && (one.RequestedBy != one.User || !nodes.Contains(one.User) || user.Skip(1).Any())
            select $"the certificate {one.Serial} of {one.User}, requested by {one.RequestedBy}",
            .. access
                ?.Tokens.Where(token => token.StartsWith("secret/bootstrap-token-", StringComparison.Ordinal))
                .Select(token => $"the join token {token}")
                ?? [$"perhaps more: {problem}"],
        ];
    }

    /// <returns>A sentence for each host, API server and kubelet that has not confirmed it.</returns>
    /// <exception cref="ClusterException">Nothing was revoked.</exception>
    public async Task<IReadOnlyList<string>> RunAsync(RevocationPlan plan, ISteps steps, TimeProvider time, CancellationToken cancel)
    {
        List<string> problems = [.. Inventory.Problems];
        List<IAgent> written = [];
        if (plan.Renewals.Count > 0)
            await steps.RunAsync("Give the hosts new certificates", RenewAsync, cancel);
        await steps.RunAsync("Revoke", RevokeAsync, cancel);
        if (Inventory.Recorded is not null)
            await steps.RunAsync("Ask every API server and kubelet", ConfirmAsync, cancel);
        return problems;

        async Task<string> RenewAsync(CancellationToken token)
        {
            var old = plan.Renewals.ToLookup(held => held.Host);
            await Task.WhenAll(
                _reached
                    .Where(host => old.Contains(host.Name))
                    .Select(host => host.AskAsync(new RenewCertificates([.. old[host.Name]], host.AuthoritiesRoot), token))
            );
            await Task.Delay(plan.RenewsComponents ? CertificateRenewal.UntilReloaded : TimeSpan.Zero, time, token);
            return "";
        }

        async Task<string> RevokeAsync(CancellationToken token)
        {
            var answers = await Task.WhenAll(_reached.Select(host => TryAskAsync(host, new AddRevocations(plan.Entries), token)));
            written.AddRange(answers.Where(answer => answer.Value).Select(answer => answer.Host));
            problems.AddRange(answers.Select(answer => answer.Problem).OfType<string>());
            return written.Exists(host => host.IsControlPlane)
                ? ""
                : throw new ClusterException($"no control plane has stored the revocation: {string.Join("; ", problems)}");
        }

        async Task<string> ConfirmAsync(CancellationToken token)
        {
            var (late, noAnswer) = await AskAnyAsync(
                written,
                new AwaitRevocations([.. plan.Entries.Select(entry => entry.Id)], [.. plan.Entries.Select(entry => entry.User).Distinct()]),
                token
            );
            problems.AddRange(late ?? [noAnswer!]);
            var unlabelled = written.Where(host => host.IsControlPlane).Select(host => host.Name).Except(Inventory.ControlPlanes);
            problems.AddRange(
                unlabelled.Select(host => $"the API server of {host} was not asked, because no Node of that name is a control plane")
            );
            return "";
        }
    }
}
