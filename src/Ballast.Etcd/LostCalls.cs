using Etcdserverpb;
using Grpc.Core;

namespace Ballast.Etcd;

/// <summary>
/// Finds out that a call will get no answer, long before its deadline: its member is unresponsive while another one is prompt, or the
/// leader that it was forwarded to has been replaced. A cluster that is merely slow shows neither sign. Safe for concurrent use.
/// </summary>
internal sealed class LostCalls(EndpointPool pool, TimeProvider time)
{
    /// <summary>Waits for the answer to a call that was sent just now.</summary>
    /// <exception cref="RpcException">The call failed, or is lost. A lost write may still be carried out.</exception>
    public async Task<T> WaitAsync<T>(Endpoint member, Task<T> answer)
    {
        // A member that was frozen may know less than this client does.
        var sentInTerm = member.Term is > 0 and var own ? Math.Min(own, pool.Term) : pool.Term;
        for (var wait = MemberSurvey.Late; pool.Endpoints.Count > 1; wait = MemberSurvey.Interval)
        {
            await ((Task)answer).WaitAsync(wait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (answer.IsCompleted)
                break;
            pool.Survey.Ask();
            if (member.IsUnresponsive)
                throw new RpcException(new(StatusCode.Unavailable, "the member does not answer"));
            if (sentInTerm > 0 && pool.Term > sentInTerm)
                throw new RpcException(new(StatusCode.Unavailable, "etcdserver: leader changed"));
        }
        var response = await answer.ConfigureAwait(false);
        // Also a lower one: a restored etcd counts from the start.
        if (((response as TxnResponse)?.Header ?? (response as RangeResponse)?.Header) is { } header)
            pool.Term = member.Term = header.RaftTerm;
        return response;
    }
}
