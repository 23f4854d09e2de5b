using Ballast.Admin;
using Ballast.Admin.HostSets;
using Ballast.Drills.Checks;
using Ballast.Drills.Recordings;
using Ballast.Drills.Targets;
using Ballast.Drills.Workloads;

namespace Ballast.Drills.Stages;

/// <summary>This cluster or this machine cannot play the scenario. The message says why.</summary>
internal sealed class UnplayableException(string reason) : Exception(reason);

/// <summary>Something that a scenario waits for did not happen.</summary>
internal sealed class BreachException(Breach breach) : Exception(breach.Reason)
{
    public Breach Breach => breach;
}

/// <summary>What a scenario is played on: it keeps the time, the notes and the repairs. Used by one scenario, one call at a time.</summary>
internal sealed class Stage(Target target, Sandbox sandbox, Recording seen, Action<string> print, CancellationToken cancel) : ISteps
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public Target Target => target;

    public Sandbox Sandbox => sandbox;

    public Recording Seen => seen;

    /// <summary>Fires when the drill is interrupted. Not for repairs.</summary>
    public CancellationToken Cancel => cancel;

    public required Random Random { get; init; }

    /// <summary>The least that the user wants a fault to last.</summary>
    public TimeSpan Hold { get; init; }

    public Workload Workload => field ??= new(sandbox, seen, Random, target.Time);

    /// <summary>These end the fault, while the workload runs.</summary>
    public Repairs Repairs => field ??= new(Print);

    /// <summary>These undo the preparations, after everything is measured.</summary>
    public Repairs Cleanups => field ??= new(print);

    /// <summary>These look at the cluster once it has recovered, while the workload runs.</summary>
    public List<Func<Task>> Afterwards { get; } = [];

    /// <summary>For faults that reach beyond the processes of one machine.</summary>
    public IFaultInjector Hosts =>
        target.Cluster.Faults ?? throw new UnplayableException("it needs a cluster of up, or -f with the cluster's file");

    /// <summary>
    /// The cluster of <c>up</c>, for faults in the hosts' files and clocks, which could not undo themselves on a machine.
    /// </summary>
    public IHostSet Up => target.Cluster.Laboratory ?? throw new UnplayableException("it needs a cluster of up");

    public static void Require(bool possible, string otherwise)
    {
        if (!possible)
            throw new UnplayableException(otherwise);
    }

    /// <summary>Notes a fault that is about to be injected. Measuring starts with the first.</summary>
    public void Fault(string what)
    {
        cancel.ThrowIfCancellationRequested();
        seen.FaultAt ??= seen.Now;
        seen.Faults++;
        Print(what);
    }

    /// <summary>Notes that the fault has taken hold. A request that was sent earlier may have slipped through.</summary>
    public void Struck() => seen.StruckAt ??= seen.Now;

    /// <summary>Lets the fault last until it is this many seconds old, or as old as the user wants.</summary>
    /// <param name="seconds">The default outlasts a lease, and gives monitoring time to see the fault.</param>
    public Task HoldAsync(double seconds = 15) => PauseAsync(HoldLeft(seconds));

    /// <summary>How long <see cref="HoldAsync"/> would wait.</summary>
    public double HoldLeft(double seconds) => seen.FaultAt!.Value + Math.Max(seconds, Hold.TotalSeconds) - seen.Now;

    public Task PauseAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(Math.Max(0, seconds)), target.Time, cancel);

    public Task RepairAsync()
    {
        seen.RepairedAt ??= seen.Now;
        return Repairs.RunAsync();
    }

    /// <summary>Waits for a milestone and records its time. It waits past the limit, to tell late from never.</summary>
    public async Task ExpectAsync(Limit limit, Func<CancellationToken, Task<bool>> reached)
    {
        await WaitAsync($"{limit}", Pending(reached), TimeSpan.FromSeconds(limit.Most * 2));
        Reach(limit.Measure);
    }

    public Task ExpectAsync(Limit limit, Func<bool> reached) => ExpectAsync(limit, _ => Task.FromResult(reached()));

    public void Reach(Measure milestone)
    {
        seen.Milestones[milestone.Name] = seen.Now;
        Print(milestone.Name);
    }

    /// <summary>Waits for something that has to happen, but has no limit of its own.</summary>
    public async Task UntilAsync(string what, Func<CancellationToken, Task<bool>> happened)
    {
        await WaitAsync(what, Pending(happened), Timeout);
        Print(what);
    }

    public Task UntilAsync(string what, Func<bool> happened) => UntilAsync(what, _ => Task.FromResult(happened()));

    /// <summary>Waits until the cluster is at full strength.</summary>
    public Task SettleAsync() =>
        WaitAsync(
            "the cluster recovers",
            async token =>
                seen.Current.FirstOrDefault(s => s.Tone >= Tone.Degraded) is { } unhealthy
                    ? $"{unhealthy.Group}: {unhealthy.Part}: {unhealthy.State}"
                    : await target.ProblemAsync(token),
            Timeout
        );

    /// <summary>Waits until every client has been served since a moment.</summary>
    public Task ServedAsync(double since) =>
        WaitAsync("every client is served", _ => Task.FromResult(Workload.UnservedSince(since)), Timeout);

    /// <summary>For repairs: tries until nothing is wrong, even if the drill is interrupted.</summary>
    public async Task InsistAsync(Func<CancellationToken, Task<string?>> problem)
    {
        if (await Outage.WaitOutAsync(problem, Timeout, target.Time, CancellationToken.None) is { } left)
            throw new ClusterException(left);
    }

    public void Print(string line)
    {
        seen.Notes.Enqueue(new(Math.Round(seen.Now, 2), line));
        print(line);
    }

    void ISteps.Warn(string sentence) => Print(sentence);

    Task ISteps.RunAsync(string title, Func<CancellationToken, Task<string>> work, CancellationToken cancel)
    {
        Print(title);
        return work(cancel);
    }

    private static Func<CancellationToken, Task<string?>> Pending(Func<CancellationToken, Task<bool>> happened) =>
        async cancel => await happened(cancel) ? null : "it has not happened";

    private async Task WaitAsync(string guarantee, Func<CancellationToken, Task<string?>> problem, TimeSpan timeout)
    {
        if (await Outage.WaitOutAsync(problem, timeout, target.Time, cancel) is not { } left)
            return;
        IEnumerable<object> window =
        [
            .. seen.States.Where(s => s.At > seen.FaultAt).TakeLast(6),
            .. seen.Attempts.Where(a => a.Failure is not null).TakeLast(3),
        ];
        throw new BreachException(new(guarantee, $"after {timeout.TotalSeconds:0} s, {left}", [.. window.Select(line => $"{line}")]));
    }
}
