using Etcdserverpb;
using Grpc.Core;

namespace Ballast.Etcd;

/// <param name="Id">etcd prints it in hexadecimal.</param>
/// <param name="Name">Empty until the member has started for the first time.</param>
/// <param name="PeerUrls">Where the other members reach it.</param>
/// <param name="ClientUrls">Where clients reach it; empty until it has started.</param>
/// <param name="IsLearner">Whether it only follows, without a vote.</param>
public sealed record EtcdMember(ulong Id, string Name, IReadOnlyList<string> PeerUrls, IReadOnlyList<string> ClientUrls, bool IsLearner);

/// <summary>Cluster membership. Changes need a quorum and throw <see cref="EtcdException"/> with etcd's reason when refused.</summary>
public interface IMembers
{
    /// <summary>One member's view. It needs no quorum, and may be stale: a member that is cut off or just removed answers too.</summary>
    Task<IReadOnlyList<EtcdMember>> ListAsync(CancellationToken cancel);

    /// <summary>
    /// The list that decides a change: linearizable while there is a quorum. Without one nothing can be changed, and after some seconds
    /// this gives one member's view.
    /// </summary>
    Task<IReadOnlyList<EtcdMember>> ListCurrentAsync(CancellationToken cancel);

    /// <summary>Adds a member with a vote, at once.</summary>
    Task<EtcdMember> AddAsync(string peerUrl, CancellationToken cancel);

    /// <summary>Adds a member without a vote: it cannot hurt the quorum while it catches up.</summary>
    Task<EtcdMember> AddAsLearnerAsync(string peerUrl, CancellationToken cancel);

    /// <summary>Gives a learner its vote; refused until it has caught up.</summary>
    Task PromoteAsync(ulong id, CancellationToken cancel);

    /// <summary>Tells the others where a member is now.</summary>
    Task UpdateAsync(ulong id, string peerUrl, CancellationToken cancel);

    Task RemoveAsync(ulong id, CancellationToken cancel);
}

internal sealed class MemberCalls(Calls calls) : IMembers
{
    public async Task<IReadOnlyList<EtcdMember>> ListAsync(CancellationToken cancel)
    {
        var response = await calls
            .ReadAsync(
                (invoker, o) => new Cluster.ClusterClient(invoker).MemberListAsync(new MemberListRequest(), o),
                cancel,
                requireLeader: false
            )
            .ConfigureAwait(false);
        return [.. response.Members.Select(From)];
    }

    public async Task<IReadOnlyList<EtcdMember>> ListCurrentAsync(CancellationToken cancel)
    {
        try
        {
            return [.. (await calls.ReadSoonAsync(CatchUpAndList, cancel).ConfigureAwait(false)).Members.Select(From)];
        }
        catch (EtcdException)
        {
            return await ListAsync(cancel).ConfigureAwait(false);
        }
    }

    public Task<EtcdMember> AddAsync(string peerUrl, CancellationToken cancel) => AddAsync(peerUrl, learner: false, cancel);

    public Task<EtcdMember> AddAsLearnerAsync(string peerUrl, CancellationToken cancel) => AddAsync(peerUrl, learner: true, cancel);

    public Task PromoteAsync(ulong id, CancellationToken cancel) =>
        calls.WriteAsync(
            (invoker, o) => new Cluster.ClusterClient(invoker).MemberPromoteAsync(new MemberPromoteRequest { ID = id }, o),
            cancel
        );

    public Task UpdateAsync(ulong id, string peerUrl, CancellationToken cancel) =>
        calls.WriteAsync(
            (invoker, o) =>
                new Cluster.ClusterClient(invoker).MemberUpdateAsync(new MemberUpdateRequest { ID = id, PeerURLs = { peerUrl } }, o),
            cancel
        );

    public Task RemoveAsync(ulong id, CancellationToken cancel) =>
        calls.WriteAsync(
            (invoker, o) => new Cluster.ClusterClient(invoker).MemberRemoveAsync(new MemberRemoveRequest { ID = id }, o),
            cancel
        );

    private async Task<EtcdMember> AddAsync(string peerUrl, bool learner, CancellationToken cancel)
    {
        var request = new MemberAddRequest { PeerURLs = { peerUrl }, IsLearner = learner };
        var response = await calls
            .WriteAsync((invoker, o) => new Cluster.ClusterClient(invoker).MemberAddAsync(request, o), cancel)
            .ConfigureAwait(false);
        return From(response.Member);
    }

    /// <summary>etcd 3.4 ignores the request's <c>linearizable</c>. A read on the same member waits for the same thing.</summary>
    private static AsyncUnaryCall<MemberListResponse> CatchUpAndList(CallInvoker member, CallOptions options)
    {
        var read = new KV.KVClient(member).RangeAsync(KeyValueCalls.RevisionProbe, options);
        return new(ListAfterReadAsync(), Task.FromResult(Metadata.Empty), read.GetStatus, read.GetTrailers, read.Dispose);

        async Task<MemberListResponse> ListAfterReadAsync()
        {
            await read.ResponseAsync.ConfigureAwait(false);
            using var list = new Cluster.ClusterClient(member).MemberListAsync(new MemberListRequest(), options);
            return await list.ResponseAsync.ConfigureAwait(false);
        }
    }

    private static EtcdMember From(Member member) =>
        new(member.ID, member.Name, [.. member.PeerURLs], [.. member.ClientURLs], member.IsLearner);
}
