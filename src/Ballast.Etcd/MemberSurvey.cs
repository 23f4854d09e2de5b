using Ballast.ComponentBase.Waiting;
using Grpc.Core;

namespace Ballast.Etcd;

/// <summary>
/// Asks all members for their status while a call or a watch is late, and marks one as <see cref="Endpoint.IsUnresponsive"/> that leaves
/// its question unanswered while another is prompt. Safe for concurrent use.
/// </summary>
internal sealed class MemberSurvey(EndpointPool pool, TimeProvider time)
{
    private const int PromptAnswers = 6;

    private readonly AdaptiveTimeout _timeout = new(TimeSpan.FromSeconds(1.5), time);
    private readonly Lock _gate = new(); // Guards the fields of the members.
    private readonly Member[] _members =
    [
        .. pool.Endpoints.Select(endpoint => new Member(endpoint, new(PromptAnswers, Interval + Late, time))),
    ];

    /// <summary>From then on, an answer is late.</summary>
    public static TimeSpan Late { get; } = TimeSpan.FromMilliseconds(250);

    /// <summary>A new leader is known within two of these: one to ask the members, one to see their answer.</summary>
    public static TimeSpan Interval { get; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Whoever waits calls it at every <see cref="Interval"/>. All share one question to each member.</summary>
    public void Ask()
    {
        lock (_gate)
        {
            foreach (var member in _members)
            {
                var waited = time.GetElapsedTime(member.AskedAt);
                if (member.Answer is null || (member.Answer.IsCompleted && waited > Interval / 2))
                {
                    member.AskedAt = time.GetTimestamp();
                    member.Answer = Task.Run(() => AskAsync(member));
                }
                else if (!member.Answer.IsCompleted && waited >= _timeout.Current && HasPromptPeer(member.Endpoint))
                    GiveUp(member);
            }
        }
    }

    /// <summary>Whether another member has been prompt several times in a row.</summary>
    public bool HasPromptPeer(Endpoint endpoint) => _members.Any(other => other.Endpoint != endpoint && other.Streak.IsPrompt);

    private void GiveUp(Member member)
    {
        member.GivenUpAt ??= time.GetTimestamp();
        member.Endpoint.IsUnresponsive = true;
        pool.ReportFailure(member.Endpoint);
    }

    private async Task AskAsync(Member member)
    {
        try
        {
            // No deadline: the connection's keepalive ends it.
            var status = await member.Endpoint.StatusAsync(timeout: null, CancellationToken.None).ConfigureAwait(false);
            member.Streak.Answered();
            lock (_gate)
            {
                // A member that is cut off may still name the leader of an older term.
                if (status.Leader != 0 && status.RaftTerm > pool.Term)
                    pool.Term = status.RaftTerm;
                if (member.GivenUpAt is { } verdict)
                    _timeout.CameBack(verdict);
                member.GivenUpAt = null;
                member.Endpoint.IsUnresponsive = false;
            }
        }
        catch (RpcException)
        {
            member.Streak.Answered(isGood: false);
            pool.ReportFailure(member.Endpoint);
        }
        catch (ObjectDisposedException)
        {
            // The client is closed, and the calls that wait fail with it.
        }
    }

    private sealed record Member(Endpoint Endpoint, PromptStreak Streak)
    {
        public Task? Answer { get; set; }

        public long AskedAt { get; set; }

        public long? GivenUpAt { get; set; }
    }
}
