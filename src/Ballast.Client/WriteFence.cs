namespace Ballast.Client;

/// <summary>The Lease that a process writes under, so that nothing it sends counts once someone else leads.</summary>
/// <remarks>
/// A client of <see cref="ClientFactory"/> that is given a fence asks <see cref="MayWrite"/> directly before it sends a write, each time it
/// tries, and names the Lease and its holder in the write's headers. Ballast's API servers make such a write only while that Lease has that
/// holder, and refuse it with the reason <c>LeaseLost</c> otherwise; other API servers ignore the headers. An elected leader's is
/// <see cref="LeaderElection.LeaderElector.Fence"/>. See docs/internals/fenced-writes.md.
/// </remarks>
public sealed class WriteFence
{
    /// <summary>The request header with the Lease, as <c>NAMESPACE/NAME</c>. A server that honours it has it in its answer.</summary>
    public const string LeaseHeader = "Ballast-Lease";

    /// <summary>The request header with the Lease's <c>spec.holderIdentity</c>, as the writer believes it to be.</summary>
    public const string HolderHeader = "Ballast-Lease-Holder";

    private readonly Func<bool> _mayWrite;
    private readonly Action<string> _lost;

    /// <param name="lease"><c>NAMESPACE/NAME</c> of a <c>coordination.k8s.io/v1</c> Lease.</param>
    /// <param name="holder">The writer's identity there; printable ASCII.</param>
    /// <param name="mayWrite">Whether the Lease is still held, as far as the writer knows. Asked from any thread.</param>
    /// <param name="lost">Called with the server's message when the Lease is lost: once per rejected write, on any thread.</param>
    public WriteFence(string lease, string holder, Func<bool> mayWrite, Action<string> lost)
    {
        if (holder.Length == 0 || holder.AsSpan().ContainsAnyExceptInRange(' ', '~'))
            throw new ArgumentException($"\"{holder}\" cannot be sent in a header: it must be printable ASCII", nameof(holder));
        Lease = lease;
        Holder = holder;
        _mayWrite = mayWrite;
        _lost = lost;
    }

    public string Lease { get; }

    public string Holder { get; }

    public bool MayWrite => _mayWrite();

    /// <summary>Whether some server has made a write without confirming the fence, as upstream's servers do.</summary>
    public bool WasIgnored { get; internal set; }

    internal void Lost(string message) => _lost(message);
}
