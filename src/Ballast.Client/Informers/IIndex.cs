namespace Ballast.Client.Informers;

/// <summary>Looks up objects by an indexed value.</summary>
public interface IIndex<out T>
{
    /// <summary>The objects with that value, in no order; empty if there are none.</summary>
    IReadOnlyList<T> this[string value] { get; }

    int Count(string value);
}
