using Ballast.ComponentBase.Health;
using Ballast.ComponentBase.Waiting;

namespace Ballast.ApiServer.Server;

/// <summary>Says when each stream's next heartbeat is due, and what it is. Safe for concurrent use.</summary>
/// <remarks>
/// Requests would wait behind a thousand heartbeats that are due at once. So the streams are divided into groups, which are due one after
/// the other. With a period of 2 s:
/// <code>
/// streams      1 to 50   51 to 100   101 to 150   ...   1,951 to 2,000   then the groups grow
/// due after    0 ms      50 ms       100 ms             1,950 ms
/// </code>
/// A small cluster has only the first group, so its servers wake once in a period.
/// </remarks>
/// <param name="isReady">Runs the checks of <c>/readyz</c>.</param>
internal sealed class HeartbeatSchedule(Func<Task<bool>> isReady, TimeProvider time)
{
    public const int GroupSize = 50;

    private const int GroupsInPeriod = 40;

    /// <summary>Checks that pass within this time are prompt. All heartbeats that are due in this time share one run of them.</summary>
    private static readonly TimeSpan Prompt = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new(); // Guards the fields below, and the groups.
    private readonly List<Group> _groups = [];
    private Task<byte?>? _lastRun;
    private long _lastRunAt;

    /// <summary>Adds a stream to the first group that has room, or else to the smallest.</summary>
    public Group Join(TimeSpan period)
    {
        lock (_gate)
        {
            var groups = _groups.FindAll(group => group.Period == period);
            var chosen = groups.Find(group => group.Streams < GroupSize);
            if (chosen is null && groups.Count < GroupsInPeriod)
            {
                var position = Enumerable.Range(0, GroupsInPeriod).Except(groups.Select(group => group.Position)).First();
                chosen = new Group(period, position);
                _groups.Add(chosen);
            }
            chosen ??= groups.MinBy(group => group.Streams)!;
            chosen.Streams++;
            return chosen;
        }
    }

    public void Leave(Group group)
    {
        lock (_gate)
        {
            group.Streams--;
            if (group.Streams == 0)
                _groups.Remove(group);
        }
    }

    /// <summary>The group's next heartbeat, once it is due; null if the server is not ready then.</summary>
    public Task<byte?> NextAsync(Group group)
    {
        lock (_gate)
        {
            if (group.Next is not { IsCompleted: false })
                group.Next = WhenDueAsync(group);
            return group.Next;
        }
    }

    /// <summary>The heartbeat that the server would send now; null if it is not ready.</summary>
    public Task<byte?> CurrentAsync()
    {
        lock (_gate)
        {
            if (_lastRun is null || time.GetElapsedTime(_lastRunAt) > Prompt)
            {
                _lastRunAt = time.GetTimestamp();
                _lastRun = RunChecksAsync();
            }
            return _lastRun;
        }
    }

    private async Task<byte?> WhenDueAsync(Group group)
    {
        var phase = group.Period * group.Position / GroupsInPeriod;
        await Ticker.NextAsync(group.Period, time, CancellationToken.None, phase);
        return await CurrentAsync();
    }

    private async Task<byte?> RunChecksAsync()
    {
        var started = time.GetTimestamp();
        if (!await isReady())
            return null;
        return time.GetElapsedTime(started) <= Prompt ? HeartbeatApi.Prompt : HeartbeatApi.Slow;
    }

    /// <summary>Streams whose heartbeats are due together.</summary>
    internal sealed class Group(TimeSpan period, int position)
    {
        public TimeSpan Period => period;

        public int Position => position;

        public int Streams { get; set; }

        public Task<byte?>? Next { get; set; }
    }
}
