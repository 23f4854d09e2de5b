namespace Ballast.Simulation.Tests.Worlds;

/// <summary>What can be slow on a host.</summary>
internal enum Resource
{
    Processor,
    Disk,
    Link,
}

/// <summary>
/// Injects faults. Each lasts for so many seconds, and then ends by itself. They have dice of their own, so that a seed keeps its faults
/// when the code under test sends a packet more.
/// </summary>
internal sealed class Faults(World world) : Dice(world.FaultSeed)
{
    private const double LongestDelay = 10;

    /// <summary>When the last one ends.</summary>
    public double End { get; private set; }

    public void Kill(Process process, double seconds)
    {
        Begin($"{process} is killed", seconds);
        process.End(seconds);
    }

    public void Freeze(Process process, double seconds) =>
        process.FrozenUntil = Math.Max(process.FrozenUntil, Begin($"{process} is frozen", seconds));

    public void Freeze(Host host, double seconds) => host.FrozenUntil = Math.Max(host.FrozenUntil, Begin($"{host} is frozen", seconds));

    public void PowerOff(Host host, double seconds)
    {
        Begin($"{host} loses power", seconds);
        host.PowerOff(seconds);
    }

    /// <summary>In one direction only.</summary>
    /// <param name="flapping">How long the links are down, and then up, in turn; 0 if they stay down.</param>
    public void Cut(IReadOnlyList<Host> from, IReadOnlyList<Host> to, double seconds, double flapping = 0)
    {
        var how = flapping > 0 ? $"flap every {flapping:0.0} s" : "are cut";
        var until = Begin($"the links from {string.Join(',', from)} to {string.Join(',', to)} {how}", seconds);
        foreach (var (one, other) in from.SelectMany(one => to.Select(other => (one, other))))
            world.Network.Cut(one, other, until, flapping);
    }

    /// <summary>From all others, in both directions.</summary>
    public void Isolate(IReadOnlyList<Host> side, double seconds, double flapping = 0)
    {
        List<Host> others = [.. world.Hosts.Except(side)];
        Cut(side, others, seconds, flapping);
        Cut(others, side, seconds, flapping);
    }

    public void LoseAnswers(double share, double seconds) =>
        world.Network.LostAnswers = (share, Begin($"{share:P0} of the answers are lost", seconds));

    /// <summary>It is stepped back afterwards.</summary>
    public void StepClock(Host host, double by, double seconds)
    {
        Begin($"the wall clock of {host} is off by {by:0} s", seconds);
        host.WallOffset += by;
        world.After(seconds, () => host.WallOffset -= by);
    }

    public void Slow(IReadOnlyList<Host> hosts, Resource resource, double most, double seconds)
    {
        var slowness = new Slowness(most, Begin($"{resource} of {string.Join(',', hosts)} takes up to {most:0.00} s", seconds));
        foreach (var host in hosts)
        {
            _ = resource switch
            {
                Resource.Processor => host.Processor = slowness,
                Resource.Disk => host.Disk = slowness,
                _ => host.Link = slowness,
            };
        }
    }

    /// <summary>Any of the above. Short faults are as likely as long ones.</summary>
    public void InjectAny() => InjectAny(OneOf(world.Hosts), Spread(0.2, 60));

    public void InjectAny(Host host, double seconds)
    {
        var process = host.Services.Count > 0 ? host.Find(OneOf(host.Services)) : null;
        List<Host> some = [host, .. world.Hosts.Where(other => other != host && Chance(0.3))];
        List<Host> others = [.. world.Hosts.Where(other => other != host)];
        var (resource, delay) = (OneOf(Enum.GetValues<Resource>()), Spread(0.05, LongestDelay));
        // As many choices, whether or not the process is running.
        Action[] ofProcess = process is null ? [() => { }, () => { }] : [() => Kill(process, seconds), () => Freeze(process, seconds)];
        OneOf([
            .. ofProcess,
            () => Freeze(host, seconds),
            () => PowerOff(host, seconds),
            () => Isolate([host], seconds),
            () => Isolate(some, seconds),
            () => Isolate([host], seconds, flapping: Spread(0.2, 5)),
            () => Cut([host], others, seconds),
            () => Cut(others, [host], seconds),
            () => Cut([host], [OneOf(others)], seconds),
            () => LoseAnswers(Between(0, 0.5), seconds),
            () => StepClock(host, OneOf(-1, 1) * Spread(1, 86_400), seconds),
            () => Slow([host], resource, delay, seconds),
            () => Slow(world.Hosts, resource, delay, seconds),
        ])();
    }

    /// <summary>Each order of magnitude is as likely.</summary>
    public double Spread(double least, double most) => Math.Exp(Between(Math.Log(least), Math.Log(most)));

    /// <summary>Notes a fault.</summary>
    /// <returns>When it ends.</returns>
    public double Begin(string fault, double seconds)
    {
        world.Trace.Add("FAULT", $"{fault}, for {seconds:0.0} s");
        End = Math.Max(End, world.Now + seconds);
        return world.Now + seconds;
    }
}
