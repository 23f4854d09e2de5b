namespace Ballast.ApiServer.Handlers;

/// <summary>What priority and fairness has given to a request. Disposing gives it back, and may be done early and repeatedly.</summary>
public interface IFlowTicket : IDisposable
{
    /// <summary>
    /// Waits until there is memory for an answer that takes <paramref name="bytes"/>. A small answer needs none. A large one gives up its
    /// seats for it, so that a client that reads slowly does not hold up small requests. Call it at most once.
    /// </summary>
    /// <exception cref="ApiMachinery.Objects.StatusException">TooManyRequests.</exception>
    Task ReserveMemoryAsync(long bytes, CancellationToken cancel);
}
