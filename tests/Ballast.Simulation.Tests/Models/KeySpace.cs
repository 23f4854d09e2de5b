using Etcdserverpb;
using Google.Protobuf;
using Mvccpb;

namespace Ballast.Simulation.Tests.Models;

/// <summary>etcd's keys with their history, for single keys, puts, and conditions on the mod revision.</summary>
internal sealed class KeySpace
{
    private readonly Dictionary<string, List<KeyValue>> _versions = [];

    public long Revision { get; private set; } = 1;

    public event Action<KeyValue>? Put;

    public IReadOnlyList<KeyValue> HistoryOf(string key) => _versions.GetValueOrDefault(key) ?? [];

    public long ModRevisionOf(string key) => HistoryOf(key) is [.., var last] ? last.ModRevision : 0;

    public RangeResponse Range(RangeRequest request)
    {
        var response = new RangeResponse { Header = new() { Revision = Revision } };
        if (
            _versions
                .GetValueOrDefault(request.Key.ToStringUtf8())
                ?.FindLast(at => request.Revision == 0 || at.ModRevision <= request.Revision) is
            { } found
        )
            response.Kvs.Add(found);
        return response;
    }

    public TxnResponse Transact(TxnRequest request)
    {
        var response = new TxnResponse { Succeeded = request.Compare.All(c => ModRevisionOf(c.Key.ToStringUtf8()) == c.ModRevision) };
        if (response.Succeeded)
            Write(request.Success.Single().RequestPut.Key, request.Success.Single().RequestPut.Value);
        else
            response.Responses.Add(request.Failure.Select(read => new ResponseOp { ResponseRange = Range(read.RequestRange) }));
        response.Header = new() { Revision = Revision };
        return response;
    }

    private void Write(ByteString key, ByteString value)
    {
        var version = new KeyValue
        {
            Key = key,
            Value = value,
            ModRevision = ++Revision,
        };
        _versions.TryAdd(key.ToStringUtf8(), []);
        _versions[key.ToStringUtf8()].Add(version);
        Put?.Invoke(version);
    }
}
