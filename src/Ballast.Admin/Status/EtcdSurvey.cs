using Ballast.Admin.EtcdQuorum;
using Ballast.Etcd;

namespace Ballast.Admin.Status;

/// <summary>etcd's members by its own list, each asked directly. Files, labels and pods only say where to begin asking.</summary>
/// <param name="Voters">The members with a vote.</param>
/// <param name="Learners">The names of the others; the peer URL for one that has never started.</param>
/// <param name="IsConfirmed">False if no member gave its list: then those that were expected stand in.</param>
public sealed record EtcdSurvey(IReadOnlyList<EtcdMemberStatus> Voters, IReadOnlyList<string> Learners, bool IsConfirmed)
{
    private IReadOnlyDictionary<string, EtcdSyncs> Disks { get; init; } = new Dictionary<string, EtcdSyncs>();

    /// <inheritdoc cref="EtcdHistory.Split"/>
    private string? Split { get; init; }

    /// <summary>Null unless reads are slow.</summary>
    private TimeSpan? Delay { get; init; }

    /// <param name="expected">What the expected members have answered. The first that has is asked for the list.</param>
    /// <param name="connect">Makes a client of some members.</param>
    /// <param name="isExternal">Members go by their hosts, and may be known here by other URLs than their own.</param>
    public static async Task<EtcdSurvey> TakeAsync(
        IReadOnlyList<EtcdMemberStatus> expected,
        Func<IReadOnlyList<Uri>, EtcdClient> connect,
        bool isExternal,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        if (await ListAsync(expected, connect, time, cancel) is not { } listed)
            return new(expected, [], IsConfirmed: false);
        var voters = listed.Where(m => !m.IsLearner).ToList();
        var unexpected = voters.Where(m => !expected.Any(e => Is(e, m))).ToList();
        // Nobody can tell which member is behind another URL while that does not answer.
        var aliases = isExternal ? expected.Where(e => e.Id == 0 && !listed.Any(m => Is(e, m))).Take(unexpected.Count).ToList() : [];
        unexpected.RemoveRange(0, aliases.Count);
        var known = voters
            .SelectMany(m => expected.Where(e => Is(e, m)).Take(1).Select(e => isExternal || m.Name == "" ? e : e with { Name = m.Name }))
            .Concat(aliases)
            .ToList();
        using var etcd = connect([
            .. known.Select(m => new Uri(m.Endpoint)).Union(unexpected.Select(UrlOf)).DefaultIfEmpty(UrlOf(listed[0])),
        ]);
        var others = await Task.WhenAll(unexpected.Select(AskAsync));
        var all = known.Concat(others).OrderBy(m => m.Name.Length).ThenBy(m => m.Name, StringComparer.Ordinal).ToList();
        var disks = EtcdDisks.WatchAsync(etcd, all, time, cancel);
        var delay = EtcdDelay.MeasureAsync(etcd, all, time, cancel);
        var linked = await EtcdLinks.CheckAsync(etcd, all, time, cancel);
        return new(linked, [.. listed.Where(m => m.IsLearner).Select(NameOf)], IsConfirmed: true)
        {
            Disks = await disks,
            Delay = await delay,
            Split =
                all.Count(m => m.Leader) < 2 ? null : EtcdHistory.Split(await Task.WhenAll(all.Where(m => m.Healthy).Select(HistoryAsync))),
        };

        async Task<(string, EtcdHistory?)> HistoryAsync(EtcdMemberStatus member) =>
            (member.Name, await EtcdHistory.AskAsync(etcd, new(member.Endpoint), cancel));

        Task<EtcdMemberStatus> AskAsync(EtcdMember member) =>
            member.ClientUrls.Count == 0
                ? Task.FromResult(EtcdMemberStatus.Unavailable(NameOf(member), UrlOf(member), "it has never started"))
                : EtcdMemberStatus.AskAsync(etcd, isExternal ? UrlOf(member).Host : member.Name, UrlOf(member), time, cancel);
    }

    /// <summary>What is wrong with the membership itself, or with its speed.</summary>
    /// <param name="hosts">The hosts that should have a member.</param>
    /// <param name="flags">What selects the cluster in a command.</param>
    public IEnumerable<HostProblem> Problems(IEnumerable<string> hosts, string flags)
    {
        var list = $"ballast etcd member list{flags}";
        if (Split is { } sides)
            yield return new("", EtcdHistory.SplitSummary, sides, EtcdHistory.SplitRemedy)
            {
                Check = HealthChecks.Quorum,
                IsCritical = true,
                IsSplitOfEtcd = true,
            };
        foreach (var learner in Learners)
            yield return new(learner, $"the etcd member {learner} has no vote", "it is a learner: a join is under way, or has died", list);
        foreach (var host in hosts.Where(h => IsConfirmed && !Learners.Contains(h) && Voters.All(m => m.Name != h)))
            yield return new(host, $"{host} has no etcd member", $"etcd lists {string.Join(", ", Voters.Select(m => m.Name))}", list);
        var leader = Voters.FirstOrDefault(m => m.Leader)?.Name;
        var oneSlow = EtcdDisks.Problems(Disks, leader, flags).ToList();
        foreach (var slow in oneSlow)
            yield return slow;
        if (leader is null)
            yield break;
        if (EtcdDisks.AllSlow(Disks, leader) is { } disks)
            yield return disks;
        else if (oneSlow.Count == 0 && Delay is { } read)
            yield return EtcdDelay.Problem(read, leader, flags);
    }

    private static bool Is(EtcdMemberStatus asked, EtcdMember member) =>
        asked.Id != 0 ? asked.Id == member.Id : member.ClientUrls.Append(UrlOf(member).OriginalString).Contains(asked.Endpoint);

    private static string NameOf(EtcdMember member) => member.Name.Length > 0 ? member.Name : member.PeerUrls[0];

    private static Uri UrlOf(EtcdMember member) =>
        new(member.ClientUrls is [var url, ..] ? url : $"https://{new Uri(member.PeerUrls[0]).Host}:2379");

    /// <summary>A member without a leader knows the list too, but perhaps an old one. A learner refuses to tell.</summary>
    private static async Task<IReadOnlyList<EtcdMember>?> ListAsync(
        IReadOnlyList<EtcdMemberStatus> expected,
        Func<IReadOnlyList<Uri>, EtcdClient> connect,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        foreach (var member in expected.Where(m => m.Id != 0).OrderByDescending(m => m.Healthy))
        {
            try
            {
                using var etcd = connect([new(member.Endpoint)]);
                return await Probe.RunAsync(etcd.Members.ListAsync, time, cancel);
            }
            catch (Exception unavailable) when (unavailable is EtcdException or TimeoutException)
            {
                // The next one may answer.
            }
        }
        return null;
    }
}
