using Ballast.ComponentBase.Health;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Mvccpb;

namespace Ballast.Etcd;

internal sealed class KeyValueCalls(Calls calls) : IKeyValues
{
    /// <summary>A key outside every prefix in use; only the response's revision is of interest.</summary>
    internal static readonly RangeRequest RevisionProbe = new() { Key = ByteString.CopyFromUtf8("\0ballast"), CountOnly = true };

    public StoreRevision? LastRevision { get; private set; }

    public async Task<EtcdKeyValue?> GetAsync(string key, CancellationToken cancel, bool serializable)
    {
        var result = await RangeAsync(KeyRange.Single(key), new RangeOptions(Serializable: serializable), cancel).ConfigureAwait(false);
        return result.KeyValues.Count == 0 ? null : result.KeyValues[0];
    }

    public async Task<RangeResult> RangeAsync(KeyRange range, RangeOptions options, CancellationToken cancel)
    {
        var request = new RangeRequest
        {
            Key = Text(range.Start),
            RangeEnd = Text(range.End),
            Revision = options.Revision,
            Limit = options.Limit,
            Serializable = options.Serializable,
            CountOnly = options.CountOnly,
        };
        Func<CallInvoker, CallOptions, AsyncUnaryCall<RangeResponse>> call = (invoker, o) =>
            new KV.KVClient(invoker).RangeAsync(request, o);
        var response = await (
            range.End.Length == 0
                ? calls.ReadSoonAsync(call, cancel, requireLeader: !options.Serializable)
                : calls.ReadAsync(call, cancel, requireLeader: !options.Serializable)
        ).ConfigureAwait(false);
        var found = new EtcdKeyValue[response.Kvs.Count];
        for (var i = 0; i < found.Length; i++)
            found[i] = From(response.Kvs[i]);
        return new RangeResult(found, response.Header.Revision, response.Count, response.More);
    }

    public async Task<long> CurrentRevisionAsync(CancellationToken cancel)
    {
        var response = await calls
            .ReadSoonAsync((invoker, o) => new KV.KVClient(invoker).RangeAsync(RevisionProbe, o), cancel)
            .ConfigureAwait(false);
        LastRevision = new(response.Header.ClusterId, response.Header.Revision);
        return response.Header.Revision;
    }

    public Task<TransactionResult> CreateAsync(string key, ReadOnlyMemory<byte> value, long lease, CancellationToken cancel) =>
        PutIfModRevisionAsync(key, 0, value, lease, cancel, null);

    public Task<TransactionResult> PutIfModRevisionAsync(
        string key,
        long modRevision,
        ReadOnlyMemory<byte> value,
        long lease,
        CancellationToken cancel,
        IReadOnlyList<KeyRevision>? others
    ) => TransactAsync(At(key, modRevision), Put(key, value, lease), others ?? [], cancel);

    public Task<TransactionResult> PutIfVersionAsync(string key, long version, ReadOnlyMemory<byte> value, CancellationToken cancel) =>
        TransactAsync(
            new Compare
            {
                Key = Text(key),
                Target = Compare.Types.CompareTarget.Version,
                Result = Compare.Types.CompareResult.Equal,
                Version = version,
            },
            Put(key, value, 0),
            [],
            cancel
        );

    public Task<TransactionResult> DeleteIfModRevisionAsync(
        string key,
        long modRevision,
        CancellationToken cancel,
        IReadOnlyList<KeyRevision>? others
    ) =>
        TransactAsync(
            At(key, modRevision),
            new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = Text(key) } },
            others ?? [],
            cancel
        );

    public Task CompactAsync(long revision, CancellationToken cancel) =>
        calls.WriteAsync((invoker, o) => new KV.KVClient(invoker).CompactAsync(new CompactionRequest { Revision = revision }, o), cancel);

    /// <summary>Writes if the conditions hold. Otherwise returns the current key and the mod revisions of the other keys.</summary>
    private async Task<TransactionResult> TransactAsync(
        Compare condition,
        RequestOp write,
        IReadOnlyList<KeyRevision> others,
        CancellationToken cancel
    )
    {
        var request = new TxnRequest
        {
            Compare = { condition },
            Success = { write },
            Failure = { new RequestOp { RequestRange = new RangeRequest { Key = condition.Key } } },
        };
        foreach (var other in others)
        {
            var compare = At(other.Key, other.ModRevision);
            var isCondition = other.ModRevision != KeyRevision.Any;
            if (!other.ValuePrefix.IsEmpty)
                request.Compare.Add(StartsWith(compare.Key, other.ValuePrefix.Span));
            else if (isCondition)
                request.Compare.Add(compare);
            if (other.NewValue is { } value)
                request.Success.Insert(isCondition ? request.Success.Count : 0, Put(other.Key, value, 0));
            else if (other.IsDeleted)
                request.Success.Add(new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = compare.Key } });
            request.Failure.Add(
                new RequestOp
                {
                    RequestRange = new RangeRequest { Key = compare.Key, KeysOnly = other.ValuePrefix.IsEmpty },
                }
            );
        }
        var response = await calls
            .TransactAsync((invoker, o) => new KV.KVClient(invoker).TxnAsync(request, o), cancel)
            .ConfigureAwait(false);
        if (response.Succeeded)
            return new TransactionResult(true, response.Header.Revision, null);
        var found = response.Responses.Select(read => read.ResponseRange.Kvs is [var stored] ? From(stored) : null).ToList();
        return new TransactionResult(false, response.Header.Revision, found[0])
        {
            Others = [.. others.Select((other, i) => other.RevisionOf(found[i + 1]))],
        };
    }

    /// <summary>etcd orders values by their bytes, and fails every comparison with the value of a key that does not exist.</summary>
    private static Compare[] StartsWith(ByteString key, ReadOnlySpan<byte> prefix)
    {
        return
        [
            Bound(Compare.Types.CompareResult.Greater, prefix),
            Bound(Compare.Types.CompareResult.Less, [.. prefix[..^1], checked((byte)(prefix[^1] + 1))]),
        ];

        Compare Bound(Compare.Types.CompareResult result, ReadOnlySpan<byte> value) =>
            new()
            {
                Key = key,
                Target = Compare.Types.CompareTarget.Value,
                Result = result,
                Value = ByteString.CopyFrom(value),
            };
    }

    private static Compare At(string key, long modRevision) =>
        new()
        {
            Key = Text(key),
            Target = Compare.Types.CompareTarget.Mod,
            Result = Compare.Types.CompareResult.Equal,
            ModRevision = modRevision,
        };

    private static RequestOp Put(string key, ReadOnlyMemory<byte> value, long lease) =>
        new()
        {
            RequestPut = new PutRequest
            {
                Key = Text(key),
                Value = UnsafeByteOperations.UnsafeWrap(value),
                Lease = lease,
            },
        };

    internal static ByteString Text(string key) => ByteString.CopyFromUtf8(key);

    internal static EtcdKeyValue From(KeyValue kv) =>
        new(kv.Key.ToStringUtf8(), kv.Value.Memory, kv.ModRevision, kv.CreateRevision, kv.Version, kv.Lease);
}
