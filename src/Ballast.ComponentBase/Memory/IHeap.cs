namespace Ballast.ComponentBase.Memory;

internal interface IHeap
{
    /// <summary>All bytes ever allocated.</summary>
    long Allocated { get; }

    /// <summary>The bytes of its objects, garbage included.</summary>
    long Size { get; }

    /// <summary>How many times longer than on an idle machine a collection would take now.</summary>
    double Slowdown { get; }

    /// <summary>Stops all threads, compacts it, and gives back all that is free.</summary>
    /// <returns>The processor time that it took.</returns>
    TimeSpan Collect();

    /// <summary>Gives back what malloc has free. Stops no other thread.</summary>
    void TrimNative();
}
