using Etcdserverpb;
using Grpc.Core;

namespace Ballast.Etcd;

/// <summary>
/// Finds out that a call will get no answer, long before its timeout: its member is silent while another one answers, or the leader that
/// it was forwarded to has been replaced. A cluster that is merely slow shows neither sign. Safe for concurrent use.
/// </summary>
internal sealed class LostCalls(EndpointPool pool, TimeProvider time)
{
    private static readonly TimeSpan Late = TimeSpan.FromMilliseconds(250);

    /// <summary>A new leader is known within two of these: one to ask the members, one to see their answer.</summary>
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(1.5);

    /// <summary>The status request under way to each member, shared by all calls that wait. Locked while it is used.</summary>
    private readonly Dictionary<Endpoint, (Task Answer, long Sent)> _asked = [];
    private ulong _term;
    private long _lastAnswer;

    /// <summary>Waits for the answer to a call that was sent just now, and whose answer is small.</summary>
    /// <exception cref="RpcException">The call failed, or is lost. A lost write may still be carried out.</exception>
    public async Task<T> WaitAsync<T>(Endpoint member, Task<T> answer)
    {
        var sentInTerm = Volatile.Read(ref _term);
        for (var wait = Late; pool.Endpoints.Count > 1; wait = LookEvery)
        {
            await ((Task)answer).WaitAsync(wait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (answer.IsCompleted)
                break;
            if (member.Silent)
                throw new RpcException(new(StatusCode.Unavailable, "the member does not answer"));
            if (sentInTerm > 0 && Volatile.Read(ref _term) > sentInTerm)
                throw new RpcException(new(StatusCode.Unavailable, "etcdserver: leader changed"));
            AskMembers();
        }
        var response = await answer.ConfigureAwait(false);
        if (((response as TxnResponse)?.Header ?? (response as RangeResponse)?.Header) is { } header)
            Volatile.Write(ref _term, header.RaftTerm);
        return response;
    }

    private void AskMembers()
    {
        lock (_asked)
        {
            foreach (var member in pool.Endpoints)
            {
                if (
                    !_asked.TryGetValue(member, out var last) || (last.Answer.IsCompleted && time.GetElapsedTime(last.Sent) > LookEvery / 2)
                )
                    _asked[member] = (Task.Run(() => AskAsync(member)), time.GetTimestamp());
            }
        }
    }

    private async Task AskAsync(Endpoint member)
    {
        var sent = time.GetTimestamp();
        try
        {
            var status = await member.StatusAsync(Silence, CancellationToken.None).ConfigureAwait(false);
            Volatile.Write(ref _lastAnswer, time.GetTimestamp());
            // A member that is cut off may still name the leader of an older term.
            if (status.Leader != 0 && status.RaftTerm > Volatile.Read(ref _term))
                Volatile.Write(ref _term, status.RaftTerm);
        }
        catch (RpcException)
        {
            if (Volatile.Read(ref _lastAnswer) <= sent)
                return; // nobody answers: the fault may be on this side
            member.Silent = true;
            pool.ReportFailure(member);
        }
        catch (ObjectDisposedException)
        {
            // The client is closed, and the calls that wait fail with it.
        }
    }
}
