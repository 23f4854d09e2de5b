using System.Collections;
using Ballast.Cel.Evaluation;

namespace Ballast.Cel;

/// <summary>A CEL list. Elements may be created lazily.</summary>
public abstract class CelList : IReadOnlyList<CelValue>
{
    public abstract int Count { get; }

    public abstract CelValue this[int index] { get; }

    public static CelList Of(IReadOnlyList<CelValue> elements) => new ArrayList(elements);

    /// <summary>Implements <c>==</c>: equal elements in the same order, unless the list is a set or a map.</summary>
    public virtual bool Equals(CelList other)
    {
        if (Count != other.Count)
            return false;
        using var left = GetEnumerator();
        using var right = other.GetEnumerator();
        while (left.MoveNext() && right.MoveNext())
            if (!left.Current.Equals(right.Current))
                return false;
        return true;
    }

    /// <summary>Implements <c>+</c>.</summary>
    public virtual CelList Concat(CelList other) =>
        Count == 0 ? other
        : other.Count == 0 ? this
        : (long)Count + other.Count > int.MaxValue ? throw new CostLimitException()
        : new Concatenation(this, other);

    public virtual bool Contains(CelValue value)
    {
        foreach (var element in this)
            if (element.Equals(value))
                return true;
        return false;
    }

    public virtual IEnumerator<CelValue> GetEnumerator()
    {
        for (var i = 0; i < Count; i++)
            yield return Effort.Visit(this[i]);
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public sealed override bool Equals(object? obj) => obj is CelList other && Equals(other);

    public sealed override int GetHashCode() => Count;

    private sealed class ArrayList(IReadOnlyList<CelValue> elements) : CelList
    {
        public override int Count => elements.Count;

        public override CelValue this[int index] => elements[index];
    }

    /// <summary>Two lists seen as one: <c>+</c> costs the same for long lists and short ones.</summary>
    private sealed class Concatenation(CelList left, CelList right) : CelList
    {
        public override int Count { get; } = left.Count + right.Count;

        public override CelValue this[int index]
        {
            get
            {
                Effort.Spend(1);
                return index < left.Count ? left[index] : right[index - left.Count];
            }
        }
    }
}
