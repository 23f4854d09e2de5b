using System.Net;
using System.Net.Sockets;

namespace Ballast.ControllerManager.NodeIpam;

/// <summary>A range of addresses that is allocated in equal-sized subnets. Not thread-safe.</summary>
internal sealed class RangePool
{
    private readonly IPNetwork _range;
    private readonly int _partPrefix;
    private readonly int _bits;
    private readonly HashSet<long> _taken = [];
    private long _next;

    /// <param name="range">The whole range.</param>
    /// <param name="partPrefix">The prefix length of each subnet.</param>
    /// <exception cref="ArgumentException">A part would be larger than the whole, or there would be too many.</exception>
    public RangePool(IPNetwork range, int partPrefix)
    {
        _range = range;
        _partPrefix = partPrefix;
        _bits = range.BaseAddress.AddressFamily == AddressFamily.InterNetworkV6 ? 128 : 32;
        if (partPrefix < range.PrefixLength || partPrefix > _bits || partPrefix - range.PrefixLength > 32)
            throw new ArgumentException($"{range} cannot be divided into parts of /{partPrefix}");
    }

    /// <summary>How many parts are taken. Any thread may read it.</summary>
    public int Used => _taken.Count;

    /// <summary>How many taken parts the last <see cref="Take"/> passed over.</summary>
    public int Skipped { get; private set; }

    public IPNetwork Range => _range;

    public long Count => 1L << (_partPrefix - _range.PrefixLength);

    /// <summary>A free subnet; null if there is none. Released subnets are reused last, since stale references may remain.</summary>
    public IPNetwork? Take()
    {
        if (_taken.Count >= Count)
            return null;
        for (Skipped = 0; !_taken.Add(_next); Skipped++)
            _next = (_next + 1) % Count;
        var first = Number(_range.BaseAddress) + ((UInt128)_next << (_bits - _partPrefix));
        _next = (_next + 1) % Count;
        return new(Address(first), _partPrefix);
    }

    /// <summary>Takes this very subnet. False if it is taken, or is not one of the pool's.</summary>
    public bool TryTake(IPNetwork part)
    {
        Skipped = 0;
        return part.PrefixLength == _partPrefix && SubnetsOf(part).Any(_taken.Add);
    }

    /// <summary>Marks every part that <paramref name="other"/> has an address of; nothing if it is of another range.</summary>
    public void Occupy(IPNetwork other)
    {
        foreach (var part in SubnetsOf(other))
            _taken.Add(part);
    }

    public void Release(IPNetwork other)
    {
        foreach (var part in SubnetsOf(other))
            _taken.Remove(part);
    }

    private IEnumerable<long> SubnetsOf(IPNetwork other)
    {
        if (other.BaseAddress.AddressFamily != _range.BaseAddress.AddressFamily)
            yield break;
        var start = Number(_range.BaseAddress);
        var end = Last(_range);
        var from = UInt128.Max(Number(other.BaseAddress), start);
        var to = UInt128.Min(Last(other), end);
        if (from > to)
            yield break;
        for (var part = (long)((from - start) >> (_bits - _partPrefix)); part <= (long)((to - start) >> (_bits - _partPrefix)); part++)
            yield return part;
    }

    private UInt128 Last(IPNetwork range) =>
        range.PrefixLength == 0
            ? (UInt128.One << (_bits - 1)) * 2 - 1
            : Number(range.BaseAddress) + (UInt128.One << (_bits - range.PrefixLength)) - 1;

    private static UInt128 Number(IPAddress address) =>
        address.GetAddressBytes().Aggregate(UInt128.Zero, (number, next) => (number << 8) | next);

    private IPAddress Address(UInt128 number)
    {
        var bytes = new byte[_bits / 8];
        for (var i = bytes.Length - 1; i >= 0; i--, number >>= 8)
            bytes[i] = (byte)(number & 0xff);
        return new(bytes);
    }
}
