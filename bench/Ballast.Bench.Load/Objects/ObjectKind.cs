using System.Text;
using Ballast.Bench.Load.Api;

namespace Ballast.Bench.Load.Objects;

/// <summary>A kind of object as clusters really hold it, with the clients that such objects have.</summary>
internal abstract class ObjectKind
{
    /// <summary>Nine digits follow it, once in each object. Updates change them.</summary>
    protected const string Counter = "count-";

    private static readonly byte[] CounterBytes = Encoding.UTF8.GetBytes(Counter);

    /// <summary>What its clients send and accept.</summary>
    public abstract string MediaType { get; }

    /// <summary>How many clients watch while it is written.</summary>
    public abstract int Watchers { get; }

    public abstract string PathIn(string ns);

    /// <summary>Makes what must be there before the first object. Safe to call again.</summary>
    public abstract Task PrepareAsync(Bench bench, string ns, CancellationToken cancel);

    /// <summary>The body that creates <see cref="Bench.NameOf"/> of <paramref name="index"/>.</summary>
    public abstract byte[] New(int index);

    /// <summary>Takes a new object to the state in which it spends its life, and returns it.</summary>
    public virtual Task<byte[]> SettleAsync(ApiConnection api, string path, byte[] created, CancellationToken cancel) =>
        Task.FromResult(created);

    /// <summary>Changes an encoded object without decoding it, which would take processor time from the server.</summary>
    public static byte[] Count(byte[] encoded, int count) => Overwrite(encoded, CounterBytes, $"{Counter}{count:D9}");

    protected static byte[] Named(byte[] first, int index) =>
        Overwrite([.. first], Encoding.UTF8.GetBytes(Bench.NameOf(0)), Bench.NameOf(index));

    private static byte[] Overwrite(byte[] encoded, byte[] start, string text)
    {
        Encoding.UTF8.GetBytes(text, encoded.AsSpan(encoded.AsSpan().IndexOf(start)));
        return encoded;
    }
}
