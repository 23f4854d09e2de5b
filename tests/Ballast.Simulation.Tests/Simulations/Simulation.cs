using Ballast.Simulation.Tests.Models;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Simulations;

/// <summary>A history of faults, and its checks. Those of safety are in the models, and hold at all times.</summary>
internal abstract class Simulation(World world)
{
    /// <summary>How long a single failure lasts.</summary>
    protected const double Outage = 45;

    /// <summary>A new leader keeps its whole lease for 30 s.</summary>
    private const double Settling = 35;

    /// <summary>A wrong verdict slows the next failovers down for five minutes.</summary>
    private const double Forgetting = 310;

    private const int Rounds = 8;
    private const double Steady = 15;

    /// <summary>The longest that each kind of single failure has taken, and its limit.</summary>
    public SortedDictionary<string, (double Took, double Limit)> Slowest { get; set; } = [];

    protected World World => world;

    protected Faults Faults { get; } = new(world);

    /// <summary>Null while all is as it should be.</summary>
    protected abstract string? Problem { get; }

    /// <summary>For all to be well again, once the faults have ended.</summary>
    protected abstract double Recovery { get; }

    /// <exception cref="ViolationException">A check has failed.</exception>
    public async Task PlayAsync()
    {
        await ConvergeAsync();
        await FailOnceAsync(after: Settling);
        for (var round = 0; round < Rounds; round++)
            await (Faults.Chance(0.3) ? SlowAllAsync() : StormAsync());
        await FailOnceAsync(after: Forgetting);
    }

    /// <summary>The longest delay on all hosts at which nothing may move.</summary>
    protected abstract double CalmUpTo(Resource resource);

    /// <summary>Injects one failure into a healthy cluster, and calls <see cref="WithinAsync"/> for what must follow.</summary>
    protected abstract Task FailOnceAsync();

    protected virtual void InjectAny() => Faults.InjectAny();

    protected List<Host> AddHosts(string name, int count) => [.. Enumerable.Range(1, count).Select(i => world.AddHost($"{name}-{i}"))];

    /// <summary>Injects one of these, and returns its name.</summary>
    protected string Inject(params IReadOnlyList<(string Name, Action Inject)> failures)
    {
        var (name, inject) = Faults.OneOf(failures);
        inject();
        return name;
    }

    /// <summary>The failures that take a process away, or its whole host.</summary>
    protected (string, Action)[] FailuresOf(string role, Process process) =>
        [
            ($"{role} killed", () => Faults.Kill(process, Outage)),
            ($"{role} frozen", () => Faults.Freeze(process, Outage)),
            ($"{role} without power", () => Faults.PowerOff(process.Host, Outage)),
            ($"{role} on a frozen host", () => Faults.Freeze(process.Host, Outage)),
            ($"{role} cut off", () => Faults.Isolate([process.Host], Outage)),
        ];

    /// <summary>Each goal must be reached within its limit, counted from now.</summary>
    protected async Task WithinAsync(string failure, params IReadOnlyList<(string Goal, double Limit, Func<bool> IsReached)> goals)
    {
        var (start, open) = (world.Now, goals.OrderBy(goal => goal.Limit).ToList());
        while (open is [var next, ..])
        {
            if (!await world.RunUntilAsync(() => open.Exists(goal => goal.IsReached()), start + next.Limit - world.Now))
                throw new ViolationException($"not quick: {failure}, and no {next.Goal} within {next.Limit} s");
            var reached = open.Find(goal => goal.IsReached());
            Note($"{failure}: {reached.Goal}", world.Now - start, reached.Limit);
            open.Remove(reached);
        }
    }

    /// <summary>Writes must never pause for longer than the limit, also not after the first has succeeded.</summary>
    protected async Task StallAsync(string failure, Writer writer, double limit)
    {
        var longest = 0.0;
        if (await world.RunUntilAsync(() => (longest = Math.Max(longest, writer.Stall)) > limit, Outage - 1))
            throw new ViolationException($"not quick: {failure}, and no write within {limit} s");
        Note($"{failure}: write", longest, limit);
    }

    /// <summary>A frozen one is reset by its watchdog, and may be back before it is fenced.</summary>
    protected Task LoseWorkerAsync(Nodes nodes)
    {
        var (old, boot) = (nodes.Hosting!.Host, nodes.Hosting.Host.Boot);
        return WithinAsync(
            Inject(FailuresOf("worker", old.Find(Worker.Service)!)[2..]),
            ("verdict", 15, () => nodes.IsDead(old) || IsBack()),
            ("running pod", 30, () => nodes.Hosting?.Host is { } host && (host != old || IsBack()))
        );

        bool IsBack() => old.Boot != boot && old.IsOn;
    }

    private void Note(string what, double took, double limit) =>
        Slowest[what] = (Math.Max(took, Slowest.GetValueOrDefault(what).Took), limit);

    private async Task FailOnceAsync(double after)
    {
        await world.RunAsync(after);
        await FailOnceAsync();
        await ConvergeAsync();
    }

    private async Task StormAsync()
    {
        for (var faults = Faults.Random.Next(1, 12); faults > 0; faults--)
        {
            InjectAny();
            await world.RunAsync(Faults.Spread(0.1, 20));
        }
        await ConvergeAsync();
    }

    private async Task SlowAllAsync()
    {
        var resource = Faults.OneOf(Enum.GetValues<Resource>());
        var delay = CalmUpTo(resource) * (Faults.Chance(0.5) ? Faults.Between(0.5, 1) : Faults.Spread(0.02, 0.5));
        Faults.Slow(world.Hosts, resource, delay, Faults.Between(10, 90));
        world.Calm = $"{resource} takes up to {delay:0.00} s on all hosts";
        await ConvergeAsync();
        world.Calm = null;
    }

    /// <summary>Returns once all has been well for a while.</summary>
    private async Task ConvergeAsync()
    {
        await world.RunAsync(Math.Max(0, Faults.End - world.Now));
        var (end, wellSince) = (world.Now, world.Now);
        for (; world.Now - wellSince < Steady; await world.RunAsync(0.5))
        {
            if (Problem is not { } problem)
                continue;
            if (world.Now - end > Recovery)
                throw new ViolationException($"no convergence: {problem}, {Recovery} s after the last fault");
            wellSince = world.Now;
        }
        Note("all is well after any faults", wellSince - end, Recovery);
    }
}
