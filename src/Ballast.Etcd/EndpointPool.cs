using Grpc.Core;

namespace Ballast.Etcd;

/// <summary>
/// The members, and which of them a call should go to: a healthy one with the fewest calls in progress. A member that failed is avoided,
/// and probed once a second until it answers, has a vote and has caught up, so that no caller pays for finding out.
/// </summary>
internal sealed class EndpointPool : IDisposable
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);

    private readonly Endpoint[] _endpoints;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stop = new();
    private uint _turn;
    private ulong _term;

    public EndpointPool(EtcdOptions options, TimeProvider time)
    {
        if (options.Endpoints.Count == 0)
            throw new ArgumentException("at least one etcd endpoint is needed", nameof(options));
        var security = options.Tls is null ? null : new EtcdTransportSecurity(options.Tls);
        _endpoints = [.. options.Endpoints.Select(address => new Endpoint(address, options, security))];
        _time = time;
        // Servers that start together should not all pick the first member.
        _turn = (uint)Random.Shared.Next(_endpoints.Length);
        Survey = new(this, time);
    }

    public IReadOnlyList<Endpoint> Endpoints => _endpoints;

    public MemberSurvey Survey { get; }

    /// <summary>The Raft term of the newest leader that this client has heard of; zero before the first answer.</summary>
    public ulong Term
    {
        get => Volatile.Read(ref _term);
        set => Volatile.Write(ref _term, value);
    }

    /// <summary>The best member not in <paramref name="tried"/>; when all were tried, the best of all.</summary>
    public Endpoint Pick(IReadOnlySet<Endpoint> tried)
    {
        var turn = Interlocked.Increment(ref _turn);
        Endpoint? best = null;
        for (var i = 0; i < _endpoints.Length; i++)
        {
            var candidate = _endpoints[(turn + i) % _endpoints.Length];
            if (best is null || Rank(candidate, tried) < Rank(best, tried))
                best = candidate;
        }
        return best!;
    }

    /// <summary>An election fails calls on every member. The survivors are those that have answered in the new term.</summary>
    private long Rank(Endpoint endpoint, IReadOnlySet<Endpoint> tried) =>
        endpoint.Outstanding
        + (endpoint.Failed && endpoint.Term < Term ? 1L << 31 : 0)
        + (endpoint.Failed ? 1L << 32 : 0)
        + (tried.Contains(endpoint) ? 1L << 33 : 0)
        + (endpoint.IsUnresponsive ? 1L << 34 : 0);

    public Endpoint At(Uri address) =>
        _endpoints.FirstOrDefault(e => e.Address == address)
        ?? throw new ArgumentException($"{address} is not one of this client's etcd endpoints", nameof(address));

    public void ReportFailure(Endpoint endpoint)
    {
        lock (endpoint)
        {
            if (endpoint.Failed || _stop.IsCancellationRequested)
                return;
            endpoint.Failed = true;
        }
        _ = ProbeUntilHealthyAsync(endpoint, _stop.Token);
    }

    private async Task ProbeUntilHealthyAsync(Endpoint endpoint, CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await Task.Delay(ProbeInterval, _time, stop).ConfigureAwait(false);
                try
                {
                    var status = await endpoint.StatusAsync(2 * ProbeInterval, stop).ConfigureAwait(false);
                    // A leader that wakes from a freeze still names itself, and drops the writes that it takes.
                    if (status.Leader == 0 || status.IsLearner || status.RaftTerm < Term)
                        continue;
                    // Then it needs seconds for what it has missed, and answers no write before that.
                    await endpoint.CatchUpAsync(stop).ConfigureAwait(false);
                    endpoint.Failed = false;
                    return;
                }
                catch (RpcException) when (!stop.IsCancellationRequested)
                {
                    // still down; ask again
                }
            }
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            // the client is being disposed
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        foreach (var endpoint in _endpoints)
            endpoint.Dispose();
        _stop.Dispose();
    }
}
