namespace Ballast.LoadBalancer.VirtualAddresses;

/// <summary>The interface that a virtual address is put on. All calls are idempotent.</summary>
internal interface IInterface : IAnnouncements
{
    /// <summary>What this host claims the address with.</summary>
    Claim Claim(bool isFit);

    /// <summary>Adds the address or extends its lifetime. It expires on its own, even if no process is left to remove it.</summary>
    /// <exception cref="TimeoutException">It took too long, and was given up.</exception>
    Task KeepAsync(TimeSpan lifetime, CancellationToken cancel);

    /// <summary>Takes the address away; nothing if it is not there.</summary>
    /// <exception cref="TimeoutException">It took too long, and was given up.</exception>
    Task RemoveAsync(CancellationToken cancel);
}
