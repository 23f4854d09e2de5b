using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;

namespace Ballast.ComponentBase.Serving;

/// <summary>
/// Buffers for connections, four times the size of Kestrel's own. Kestrel encrypts and sends buffer by buffer: a large answer then takes a
/// quarter of the TLS records, and of the steps around each.
/// </summary>
/// <remarks>
/// An event for a thousand watchers needs thousands of blocks for a moment. Making them anew each time would start the collections that
/// stop a server longest, because pinned blocks count as old objects. So blocks are kept for as long as they are needed now and then.
/// </remarks>
internal sealed class LargeBlockPool : MemoryPool<byte>
{
    /// <summary>A block that nobody has needed for so long is left to the garbage collector.</summary>
    public static readonly TimeSpan IdleTime = TimeSpan.FromMinutes(1);

    /// <summary>The most a TLS record holds.</summary>
    private const int BlockSize = 16 * 1024;

    private const int MostKept = 8192;

    private readonly ConcurrentQueue<Block> _free = new();
    private readonly ITimer _timer;
    private int _freeCount;

    /// <summary>The fewest blocks that were free since the last trim. Races only make it a little wrong.</summary>
    private int _unneeded;

    public LargeBlockPool(TimeProvider time) => _timer = time.CreateTimer(_ => Trim(), null, IdleTime, IdleTime);

    public override int MaxBufferSize => BlockSize;

    internal int FreeCount => _freeCount;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, BlockSize);
        return TryTake() ?? new Block(this);
    }

    protected override void Dispose(bool disposing)
    {
        _timer.Dispose();
        _free.Clear();
    }

    private Block? TryTake()
    {
        if (!_free.TryDequeue(out var block))
            return null;
        var left = Interlocked.Decrement(ref _freeCount);
        if (left < _unneeded)
            _unneeded = left;
        return block;
    }

    private void Return(Block block)
    {
        if (_freeCount >= MostKept)
            return;
        Interlocked.Increment(ref _freeCount);
        _free.Enqueue(block);
    }

    private void Trim()
    {
        for (var surplus = _unneeded; surplus > 0; surplus--)
            TryTake();
        _unneeded = _freeCount;
    }

    internal sealed class Factory : IMemoryPoolFactory<byte>
    {
        public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => new LargeBlockPool(TimeProvider.System);
    }

    // Disposing returns the block to the pool.
    private sealed class Block(LargeBlockPool pool) : IMemoryOwner<byte>
    {
        public Memory<byte> Memory { get; } =
            MemoryMarshal.CreateFromPinnedArray(GC.AllocateUninitializedArray<byte>(BlockSize, pinned: true), 0, BlockSize);

        public void Dispose() => pool.Return(this);
    }
}
