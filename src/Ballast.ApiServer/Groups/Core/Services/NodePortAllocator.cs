using System.Numerics;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>
/// Gives services their node ports, from one RangeAllocation that all servers share: one bit per port, changed in one etcd transaction that
/// fails if another server got there first, and is then tried again.
/// </summary>
internal sealed class NodePortAllocator(IRawStore raw, PortRange range, Random random)
{
    private const string Key = "ranges/servicenodeports";

    /// <summary>Takes <paramref name="wanted"/> and <paramref name="any"/> more, and gives back <paramref name="released"/>.</summary>
    /// <returns>
    /// The chosen ports, and the change to commit if there is one. On failure, the requested port that is in use (0 if the range is full).
    /// </returns>
    public async Task<(IReadOnlyList<int> Chosen, WriteCondition? Change, int? Failed)> PrepareAsync(
        IReadOnlyList<int> wanted,
        int any,
        IReadOnlyList<int> released,
        CancellationToken cancel
    )
    {
        var (before, version) = await ReadAsync(cancel).ConfigureAwait(false);
        var taken = before;
        var chosen = new List<int>();
        foreach (var port in wanted)
        {
            if (!range.Contains(port) || IsTaken(taken, port))
                return ([], null, port);
            taken |= Bit(port);
        }
        while (chosen.Count < any)
        {
            if (Free(taken) is not { } port)
                return ([], null, 0);
            chosen.Add(port);
            taken |= Bit(port);
        }
        taken = Without(taken, released);
        return (chosen, taken == before ? null : new(Key, version ?? 0, new(EtcdRawStore.Metered, Encode(taken))), null);
    }

    public PortRange Range => range;

    /// <summary>At once, for a Service that has them already.</summary>
    /// <exception cref="StorageException"><see cref="StorageError.ConditionFailed"/>.</exception>
    public Task MarkAsync(IReadOnlyCollection<int> ports, WriteCondition unchanged, CancellationToken cancel) =>
        ChangeAsync(
            raw.While([unchanged]),
            taken => ports.Where(range.Contains).Aggregate(taken, (bits, port) => bits | Bit(port)),
            cancel
        );

    public Task ReleaseAsync(IReadOnlyCollection<int> ports, CancellationToken cancel) =>
        ChangeAsync(raw, taken => Without(taken, ports), cancel);

    public async Task<IReadOnlySet<int>> TakenAsync(CancellationToken cancel)
    {
        var (taken, _) = await ReadAsync(cancel).ConfigureAwait(false);
        return Enumerable.Range(range.First, range.Count).Where(port => IsTaken(taken, port)).ToHashSet();
    }

    private async Task ChangeAsync(IRawStore writer, Func<BigInteger, BigInteger> change, CancellationToken cancel)
    {
        while (true)
        {
            var (taken, version) = await ReadAsync(cancel).ConfigureAwait(false);
            if (change(taken) is var next && next == taken)
                return;
            try
            {
                if (version is { } expected)
                    await writer.UpdateAsync(Key, expected, Encode(next), cancel).ConfigureAwait(false);
                else
                    await writer.CreateAsync(Key, Encode(next), cancel).ConfigureAwait(false);
                return;
            }
            catch (StorageException lost) when (lost.Error is StorageError.Conflict or StorageError.KeyExists or StorageError.NotFound)
            {
                // Another server won the race. Retry with its result.
            }
        }
    }

    private async Task<(BigInteger Taken, long? Version)> ReadAsync(CancellationToken cancel)
    {
        if (await raw.GetAsync(Key, cancel).ConfigureAwait(false) is not { } found)
            return (BigInteger.Zero, null);
        var allocation = JsonNode.Parse(found.Value.Span)?.AsObject();
        // A bitmap for another range does not apply. The repair loop reallocates the services' ports.
        if (allocation.Text("range") != range.ToString())
            return (BigInteger.Zero, found.Version);
        return (new BigInteger(Convert.FromBase64String(allocation.Text("data")), isUnsigned: true, isBigEndian: true), found.Version);
    }

    private ReadOnlyMemory<byte> Encode(BigInteger taken) =>
        StoredUpdates.Encode(
            new JsonObject
            {
                ["kind"] = "RangeAllocation",
                ["apiVersion"] = "v1",
                ["metadata"] = new JsonObject(),
                ["range"] = range.ToString(),
                ["data"] = Convert.ToBase64String(taken.ToByteArray(isUnsigned: true, isBigEndian: true)),
            }
        );

    private BigInteger Bit(int port) => BigInteger.One << (port - range.First);

    private BigInteger Without(BigInteger taken, IEnumerable<int> ports) =>
        ports.Where(range.Contains).Aggregate(taken, (bits, port) => bits & ~Bit(port));

    private bool IsTaken(BigInteger taken, int port) => !(taken & Bit(port)).IsZero;

    private int? Free(BigInteger taken)
    {
        var start = random.Next(range.Count);
        for (var i = 0; i < range.Count; i++)
        {
            var port = range.First + ((start + i) % range.Count);
            if (!IsTaken(taken, port))
                return port;
        }
        return null;
    }
}
