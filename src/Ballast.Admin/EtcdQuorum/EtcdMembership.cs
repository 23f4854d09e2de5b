using System.Globalization;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;

namespace Ballast.Admin.EtcdQuorum;

/// <summary>Manages etcd membership. Every change is idempotent, and none drops the cluster below quorum.</summary>
/// <param name="etcd">A client of every member.</param>
/// <param name="time">The clock of waits.</param>
public sealed class EtcdMembership(EtcdClient etcd, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Election = TimeSpan.FromSeconds(5);
    private const int AgreeingLists = 4;

    /// <summary>Queries all members in parallel. Unresponsive ones are listed with the error.</summary>
    public async Task<IReadOnlyList<MemberStatus>> ListAsync(CancellationToken cancel) =>
        await DescribeAsync(await etcd.Members.ListAsync(cancel), cancel);

    private async Task<IReadOnlyList<MemberStatus>> DescribeAsync(IReadOnlyList<EtcdMember> members, CancellationToken cancel)
    {
        var asked = await Task.WhenAll(members.Select(member => StatusAsync(member, cancel)));
        if (
            asked.All(m => m.Healthy)
            || etcd.Endpoints.Where(e => !members.Any(m => m.ClientUrls.Contains(e.OriginalString))).ToList() is not { Count: > 0 } others
        )
            return asked;
        // Some endpoints are aliases, such as those of an external etcd. The responding member identifies itself.
        var answers = await Task.WhenAll(
            others.Select(async endpoint => (Endpoint: endpoint, Status: await AskAsync(etcd, endpoint, cancel)))
        );
        return
        [
            .. asked.Select(m =>
                !m.Healthy
                && answers.FirstOrDefault(a => a.Status is { } s && Text(s.MemberId) == m.Id)
                    is { Status: { } status, Endpoint: var endpoint }
                    ? With(m with { ClientUrl = endpoint.OriginalString }, status)
                    : m
            ),
        ];
    }

    /// <summary>Adds a member as a learner, which cannot hurt the quorum. If it is a member already, that one is returned.</summary>
    /// <exception cref="EtcdException">etcd refuses, for instance because another learner has not been promoted yet.</exception>
    public async Task<EtcdMember> AddAsync(string peerUrl, CancellationToken cancel) =>
        await OnceSettledAsync(
            async () =>
                (await etcd.Members.ListCurrentAsync(cancel)).FirstOrDefault(m => m.PeerUrls.Contains(peerUrl))
                ?? await etcd.Members.AddAsLearnerAsync(peerUrl, cancel),
            cancel
        );

    /// <summary>Waits for a learner to catch up, then promotes it.</summary>
    /// <exception cref="ClusterException">It had not caught up in time.</exception>
    public async Task PromoteAsync(ulong id, TimeSpan timeout, CancellationToken cancel)
    {
        var poll = new Poll(PollEvery, timeout, time);
        while (!(await etcd.Members.ListCurrentAsync(cancel)).Any(m => m.Id == id && !m.IsLearner))
        {
            try
            {
                await etcd.Members.PromoteAsync(id, cancel);
            }
            catch (EtcdException notYet) when (poll.IsOver)
            {
                throw new ClusterException($"the learner {Text(id)} had not caught up {poll.Within}: {notYet.Message}")
                {
                    Hint =
                        "see why in its log, and run the command again; or give it up on a control plane: ballast etcd member remove "
                        + Text(id),
                };
            }
            catch (EtcdException)
            {
                // It has not started or not caught up; both are transient. The check above detects a lost response.
            }
            await poll.NextAsync(cancel);
        }
    }

    /// <summary>Takes a member out permanently. A leader hands over first, so that writes do not wait for an election.</summary>
    /// <param name="which">Its name, or its id in hexadecimal.</param>
    /// <param name="force">Remove it even if the remaining members would have no quorum.</param>
    /// <exception cref="ClusterException">There is no such member, or the rest would have no quorum.</exception>
    public async Task<MemberStatus> RemoveAsync(string which, CancellationToken cancel, bool force = false)
    {
        var members = await AfterElectionAsync(cancel);
        var member = Find(members, which);
        if (!force && !member.Learner && SizeOf(members).RefusalToRemove(member.Called, member.Healthy) is { } refusal)
            throw new ClusterException(refusal) { Hint = "repair the other members first: ballast etcd health" };
        if (member.Leader && members.FirstOrDefault(m => m is { Healthy: true, Learner: false, Leader: false }) is { } successor)
            await etcd.Maintenance.MoveLeaderAsync(new Uri(member.ClientUrl), IdOf(successor), cancel);
        await OnceSettledAsync(
            async () =>
            {
                if ((await etcd.Members.ListCurrentAsync(cancel)).Any(m => m.Id == IdOf(member)))
                    await etcd.Members.RemoveAsync(IdOf(member), cancel);
                return member;
            },
            cancel
        );
        await AgreedAsync(all => all.All(m => m.Id != IdOf(member)), cancel);
        return member;
    }

    /// <summary>Also covers a queried member that has not yet heard of a newly added one.</summary>
    private static bool IsPassing(EtcdException e) =>
        e.Error is EtcdError.Unknown or EtcdError.Unavailable
        || e.Message.EndsWith("unhealthy cluster", StringComparison.Ordinal)
        || e.Message.Contains("already exist", StringComparison.Ordinal);

    /// <summary>
    /// Like <see cref="ListAsync"/>, but with the current members. It waits out an election in progress,
    /// which leaves no leader for a second or two.
    /// </summary>
    public async Task<IReadOnlyList<MemberStatus>> AfterElectionAsync(CancellationToken cancel)
    {
        for (var poll = new Poll(PollEvery, Election, time); ; )
        {
            var members = await ListAsync(cancel);
            if (members.Any(m => m.Leader))
                return await RefreshAsync(members, cancel);
            if (!await poll.NextAsync(cancel))
                return members;
        }
    }

    /// <summary>Asks the members again only if the list was stale, because each dead one costs a timeout.</summary>
    private async Task<IReadOnlyList<MemberStatus>> RefreshAsync(IReadOnlyList<MemberStatus> members, CancellationToken cancel)
    {
        var current = await etcd.Members.ListCurrentAsync(cancel);
        return current.Select(m => (m.Id, m.Name, m.IsLearner)).SequenceEqual(members.Select(m => (IdOf(m), m.Name, m.Learner)))
            ? members
            : await DescribeAsync(current, cancel);
    }

    /// <summary>
    /// Returns the members once the condition holds for several consecutive lists. Members answer in turn, so the next command, or a new
    /// member's etcd, hears the same from any of them.
    /// </summary>
    public async Task<IReadOnlyList<EtcdMember>> AgreedAsync(Func<IReadOnlyList<EtcdMember>, bool> holds, CancellationToken cancel)
    {
        var poll = new Poll(PollEvery / 2, Settling, time);
        for (var inARow = 0; ; )
        {
            var members = await etcd.Members.ListCurrentAsync(cancel);
            inARow = holds(members) ? inARow + 1 : 0;
            if (inARow == AgreeingLists)
                return members;
            if (!await poll.NextAsync(cancel) && inARow == 0)
                throw new ClusterException("the etcd members disagree about who is a member")
                {
                    Hint = "compare them: ballast etcd health; then run the command again",
                };
        }
    }

    /// <summary>
    /// etcd rejects membership changes until its members have been connected for 5 s, and holds a change for 7 s that was in progress when
    /// its leader died: both cases need a retry. <paramref name="change"/> checks the state first, so a lost response is harmless.
    /// </summary>
    private async Task<T> OnceSettledAsync<T>(Func<Task<T>> change, CancellationToken cancel)
    {
        for (var poll = new Poll(PollEvery, Settling, time); ; )
        {
            try
            {
                return await change();
            }
            catch (EtcdException unsettled) when (IsPassing(unsettled) && !poll.IsOver)
            {
                await poll.NextAsync(cancel);
            }
        }
    }

    public static QuorumSize SizeOf(IReadOnlyList<MemberStatus> members) =>
        new(members.Count(m => !m.Learner), members.Count(m => m is { Learner: false, Healthy: true }));

    /// <exception cref="ClusterException">There is none.</exception>
    public static MemberStatus Find(IReadOnlyList<MemberStatus> members, string which) =>
        members.FirstOrDefault(m => m.Name == which)
        ?? members.FirstOrDefault(m => m.Id == which)
        ?? members.FirstOrDefault(m => m.PeerUrl == which)
        ?? throw new ClusterException(
            $"there is no etcd member \"{which}\": choose from {string.Join(", ", members.Select(m => $"{m.Called} ({m.Id})"))}",
            2
        );

    public static ulong IdOf(MemberStatus member) => ulong.Parse(member.Id, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    public static string Text(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    private async Task<MemberStatus> StatusAsync(EtcdMember member, CancellationToken cancel)
    {
        var unavailable = new MemberStatus(
            Text(member.Id),
            member.Name,
            member.PeerUrls is [var peer, ..] ? peer : "",
            member.ClientUrls is [var client, ..] ? client : "",
            member.IsLearner,
            Healthy: false,
            Leader: false,
            "",
            0,
            0,
            0,
            "it has never started"
        );
        if (unavailable.ClientUrl.Length == 0)
            return unavailable;
        try
        {
            return With(unavailable, await etcd.Maintenance.StatusAsync(new Uri(unavailable.ClientUrl), cancel));
        }
        // An address unknown to the client belongs to a member that has just joined.
        catch (Exception failed) when (failed is EtcdException or Grpc.Core.RpcException or ArgumentException)
        {
            return unavailable with { Error = failed.Message };
        }
    }

    private static MemberStatus With(MemberStatus member, EtcdStatus status) =>
        member with
        {
            Healthy = status.Leader != 0,
            Leader = status.IsLeader,
            Version = status.Version,
            Revision = status.Revision,
            DatabaseBytes = status.DatabaseSize,
            InUseBytes = status.DatabaseSizeInUse,
            Error = status.Leader == 0 ? "it sees no leader" : string.Join("; ", status.Errors),
        };

    /// <summary>Asks an endpoint that need not be one of the client's. Null if nobody answers.</summary>
    internal static async Task<EtcdStatus?> AskAsync(EtcdClient etcd, Uri endpoint, CancellationToken cancel)
    {
        using var other = etcd.Endpoints.Contains(endpoint) ? null : etcd.For([endpoint]);
        try
        {
            return await (other ?? etcd).Maintenance.StatusAsync(endpoint, cancel);
        }
        catch (EtcdException)
        {
            return null;
        }
    }
}
