namespace Ballast.ApiServer.FlowControl;

/// <summary>How requests wait: each flow may use <paramref name="HandSize"/> of the <paramref name="Queues"/>.</summary>
internal sealed record Queuing(int Queues, int HandSize, int QueueLengthLimit);

/// <summary>
/// Shares a number of seats among flows (KEP-1040). Safe for concurrent use.
/// <list type="bullet">
/// <item>Shuffle sharding: a request waits in the shortest queue of its flow's hand, so a flood fills only a few queues.</item>
/// <item>Fair queuing: the queue that has had the fewest seat-seconds goes next.</item>
/// <item>A fifth of the seats is a reserve for flows that ask for little. Fair queuing alone only helps once a seat is given back, and
/// a client that stalls its requests gives none back.</item>
/// </list>
/// </summary>
internal sealed class QueueSet(TimeProvider time)
{
    // What a request is charged in advance. The rest follows when it has finished.
    private const double AssumedSeconds = 0.003;

    private readonly Lock _lock = new(); // guards everything below, and the claims
    private readonly Dictionary<int, FlowQueue> _queues = []; // only those with a request, waiting or executing
    private readonly Dictionary<Flow, int> _demandByFlow = [];
    private readonly HashSet<Claim> _claims = [];
    private readonly DemandMeter _demand = new(time);
    private Queuing? _queuing;
    private (int Limit, int Used) _shared;
    private (int Limit, int Used) _reserve;
    private int _waiting;
    private double _virtualTime;
    private double _latestStart;

    public double VirtualTime => Volatile.Read(ref _virtualTime);

    /// <summary>The virtual time at which the last request that had to wait was due.</summary>
    public double LatestStart => Volatile.Read(ref _latestStart);

    /// <summary>Requests that are waiting or executing keep their places.</summary>
    /// <param name="limit">In seats.</param>
    /// <param name="queuing">Null to reject what cannot execute at once.</param>
    public void Configure(int limit, Queuing? queuing)
    {
        lock (_lock)
        {
            (_reserve.Limit, _shared.Limit, _queuing) = (limit / 5, limit - (limit / 5), queuing);
            Dispatch();
        }
    }

    /// <summary>Executes, queues or rejects a request. Whichever it is, the caller calls <see cref="Leave"/> in the end.</summary>
    public Claim Enter(Requester requester, int seats)
    {
        var claim = new Claim(requester, seats) { Arrived = time.GetTimestamp() };
        lock (_lock)
        {
            if (_waiting == 0 && Fits(claim))
                Start(claim, onReserve: false);
            else if (seats + Math.Max(_reserve.Used, _demandByFlow.GetValueOrDefault(requester.Flow)) <= _reserve.Limit)
                Start(claim, onReserve: true);
            else if (_queuing is null || !TryEnqueue(claim, _queuing))
            {
                claim.Rejection = _queuing is null ? "concurrency-limit" : "queue-full";
                return claim;
            }
            _claims.Add(claim);
            AddDemand(requester.Flow, seats);
            Dispatch();
            return claim;
        }
    }

    /// <summary>Releases the seats, or the place in the queue.</summary>
    public void Leave(Claim claim)
    {
        lock (_lock)
        {
            if (!_claims.Remove(claim))
                return;
            if (claim.State == ClaimState.Executing)
                (claim.IsOnReserve ? ref _reserve : ref _shared).Used -= claim.Seats;
            if (claim.Queue >= 0)
                LeaveQueue(claim, _queues[claim.Queue]);
            claim.State = ClaimState.Ended;
            AddDemand(claim.Requester.Flow, -claim.Seats);
            Dispatch();
        }
    }

    /// <summary>The seats that were wanted since the last call.</summary>
    public Demand TakeDemand()
    {
        lock (_lock)
            return _demand.Take();
    }

    /// <summary>The requests that are waiting or executing. They go on changing.</summary>
    public Claim[] Claims()
    {
        lock (_lock)
            return [.. _claims];
    }

    /// <summary>For each queue in which a request waits, the virtual time at which that is due.</summary>
    /// <param name="discounted">Leaves out what executing requests were charged in advance.</param>
    public double[] NextStarts(bool discounted)
    {
        lock (_lock)
        {
            if (_waiting == 0)
                return [];
            var executing = _claims.Where(c => discounted && c.State == ClaimState.Executing).ToLookup(c => c.Queue, c => c.Seats);
            return
            [
                .. _queues.Where(q => q.Value.Waiting.Count > 0).Select(q => q.Value.Served - (executing[q.Key].Sum() * AssumedSeconds)),
            ];
        }
    }

    // A request that is wider than the limit executes alone.
    private bool Fits(Claim claim) => _shared.Used == 0 || _shared.Used + claim.Seats <= _shared.Limit;

    private void Start(Claim claim, bool onReserve)
    {
        claim.State = ClaimState.Executing;
        claim.IsOnReserve = onReserve;
        claim.Started = time.GetTimestamp();
        (onReserve ? ref _reserve : ref _shared).Used += claim.Seats;
        claim.Dispatched?.SetResult();
    }

    private bool TryEnqueue(Claim claim, Queuing queuing)
    {
        var index = HandOf(claim.Requester.Flow, queuing).MinBy(i => _queues.GetValueOrDefault(i)?.Waiting.Count ?? 0);
        if (!_queues.TryGetValue(index, out var queue))
            _queues[index] = queue = new();
        else if (queue.Waiting.Count >= queuing.QueueLengthLimit)
            return false;
        // A queue saves up no credit while it is empty.
        if (queue.Waiting.Count == 0)
            queue.Served = Math.Max(queue.Served, _virtualTime);
        claim.State = ClaimState.Waiting;
        claim.Queue = index;
        claim.Dispatched = new(TaskCreationOptions.RunContinuationsAsynchronously);
        queue.Waiting.AddLast(claim);
        claim.QueueLength = queue.Waiting.Count;
        queue.Requests++;
        _waiting++;
        return true;
    }

    private void LeaveQueue(Claim claim, FlowQueue queue)
    {
        if (claim.State == ClaimState.Waiting)
        {
            queue.Waiting.Remove(claim);
            _waiting--;
        }
        else
            queue.Served += claim.Seats * (time.GetElapsedTime(claim.Started).TotalSeconds - AssumedSeconds);
        if (--queue.Requests == 0)
            _queues.Remove(claim.Queue);
    }

    private void Dispatch()
    {
        while (_waiting > 0)
        {
            var queue = _queues.Values.Where(q => q.Waiting.Count > 0).MinBy(q => (q.ServedAfterNext, q.Next.Arrived))!;
            var claim = queue.Next;
            // Nothing overtakes it, or wide requests would starve.
            if (!Fits(claim))
                return;
            _latestStart = queue.Served;
            queue.Served = queue.ServedAfterNext;
            _virtualTime = Math.Max(_virtualTime, queue.Served);
            queue.Waiting.RemoveFirst();
            _waiting--;
            Start(claim, onReserve: false);
        }
    }

    private void AddDemand(Flow flow, int seats)
    {
        _demand.Add(seats);
        if ((_demandByFlow[flow] = _demandByFlow.GetValueOrDefault(flow) + seats) == 0)
            _demandByFlow.Remove(flow);
    }

    // Hash codes are seeded anew in each process, so nobody can choose a name that shares all of a victim's queues.
    private static HashSet<int> HandOf(Flow flow, Queuing queuing)
    {
        HashSet<int> hand = [];
        for (var draw = 0; hand.Count < Math.Min(queuing.HandSize, queuing.Queues); draw++)
            hand.Add((HashCode.Combine(flow, draw) & int.MaxValue) % queuing.Queues);
        return hand;
    }

    private sealed class FlowQueue
    {
        public LinkedList<Claim> Waiting { get; } = [];

        /// <summary>Waiting and executing.</summary>
        public int Requests { get; set; }

        /// <summary>In seat-seconds of virtual time.</summary>
        public double Served { get; set; }

        public Claim Next => Waiting.First!.Value;

        public double ServedAfterNext => Served + (Next.Seats * AssumedSeconds);
    }
}
