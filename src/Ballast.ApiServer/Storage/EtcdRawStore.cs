using Ballast.Etcd;

namespace Ballast.ApiServer.Storage;

internal sealed class EtcdRawStore(EtcdClient etcd, EtcdWriter writer, ValueCodec codec, StorageMetrics metrics) : IRawStore
{
    public static readonly ApiMachinery.Objects.GroupResource Metered = new("", "raw");

    private IReadOnlyList<WriteCondition> Conditions { get; init; } = [];

    public IRawStore While(IReadOnlyList<WriteCondition> conditions) =>
        new EtcdRawStore(etcd, writer, codec, metrics) { Conditions = conditions };

    public async Task<RawValue?> GetAsync(string key, CancellationToken cancel)
    {
        var found = await metrics.MeasureAsync("get", Metered, () => etcd.KeyValues.GetAsync(codec.Root + key, cancel));
        return found is null ? null : new RawValue((await codec.DecodeAsync(found, cancel)).Json, found.ModRevision);
    }

    public async Task<long> CreateAsync(string key, ReadOnlyMemory<byte> json, CancellationToken cancel) =>
        (await writer.PutAsync(key, 0, json, 0, Conditions, cancel)).Version;

    public async Task<long> UpdateAsync(string key, long expectedVersion, ReadOnlyMemory<byte> json, CancellationToken cancel) =>
        (await writer.PutAsync(key, expectedVersion, json, 0, Conditions, cancel)).Version;
}
