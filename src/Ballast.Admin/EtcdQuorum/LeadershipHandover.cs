using Ballast.Etcd;
using Microsoft.Extensions.Logging;

namespace Ballast.Admin.EtcdQuorum;

/// <summary>
/// Keeps a witness from leading: every write would wait for its small disk and its long link. It must still be able to win an election,
/// because it may be the only one left with the newest entries. It leads until another member has caught up.
/// </summary>
/// <param name="etcd">A client of the witness's own member.</param>
/// <param name="random">Picks the successor. If that is a witness too, it does the same.</param>
/// <param name="logger">Is told of each handover, and of what prevents one.</param>
internal sealed class LeadershipHandover(EtcdClient etcd, Random random, TimeProvider time, ILogger logger)
{
    /// <summary>etcd takes no writes while it brings the successor up to date.</summary>
    private const ulong MostEntriesBehind = 1000;

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>A handover that fails holds up writes too.</summary>
    private static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(5);

    public async Task RunAsync(CancellationToken cancel)
    {
        for (string? said = null; ; )
        {
            var problem = await AttemptAsync(cancel);
            if (problem is not null && problem != said)
                logger.LogWarning("Leadership stays with this witness for now: {Reason}", problem);
            said = problem;
            await Task.Delay(problem is null ? PollEvery : AfterFailure, time, cancel);
        }
    }

    /// <returns>Why the member goes on leading; null if it does not lead.</returns>
    private async Task<string?> AttemptAsync(CancellationToken cancel)
    {
        if (await EtcdMembership.AskAsync(etcd, etcd.Endpoints[0], cancel) is not { IsLeader: true } own)
            return null;
        try
        {
            var others = (await etcd.Members.ListAsync(cancel)).Where(m =>
                m.Id != own.MemberId && m is { IsLearner: false, ClientUrls: [_, ..] }
            );
            var asked = await Task.WhenAll(
                others.Select(async m => (m.Name, Status: await EtcdMembership.AskAsync(etcd, new(m.ClientUrls[0]), cancel)))
            );
            var fit = Array.FindAll(asked, m =>
                m.Status?.Leader == own.MemberId && m.Status.RaftIndex + MostEntriesBehind >= own.RaftIndex
            );
            if (fit.Length == 0)
                return "no other member answers and is up to date";
            var successor = fit[random.Next(fit.Length)];
            await etcd.Maintenance.MoveLeaderAsync(etcd.Endpoints[0], successor.Status!.MemberId, cancel);
            logger.LogInformation("Handed the leadership to {Member}", successor.Name);
            return null;
        }
        catch (EtcdException refused)
        {
            return refused.Message;
        }
    }
}
