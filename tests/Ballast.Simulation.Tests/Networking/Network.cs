using System.Net;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Networking;

/// <summary>Packets between kernels. A link fails in each direction apart.</summary>
internal sealed class Network(World world)
{
    private const int MostHosts = 16;

    private readonly (double Since, double Until, double Flapping)[,] _cuts = new (double, double, double)[MostHosts, MostHosts];

    /// <summary>So many calls are carried out, and then their connection is reset.</summary>
    public (double Share, double Until) LostAnswers { get; set; }

    public Host HostAt(IPAddress address) => world.Hosts.First(host => host.Address.Equals(address));

    public void Cut(Host from, Host to, double until, double flapping) =>
        _cuts[from.Index, to.Index] = (world.Now, Math.Max(until, _cuts[from.Index, to.Index].Until), flapping);

    public bool Passes(Host from, Host to)
    {
        var (since, until, flapping) = _cuts[from.Index, to.Index];
        var isCut = from != to && world.Now < until && (flapping == 0 || (long)((world.Now - since) / flapping) % 2 == 0);
        return !isCut && from.KernelRuns && to.KernelRuns;
    }

    public bool Connects(Host one, Host other) => Passes(one, other) && Passes(other, one);

    public double Latency(Host from, Host to) => from == to ? 0.00005 : world.Between(0.0001, 0.001) + from.Link.Draw(world);

    /// <returns>False if the packet is lost.</returns>
    public bool Send(Host from, Host to, Action arrive)
    {
        if (!Passes(from, to))
            return false;
        world.After(Latency(from, to), arrive);
        return true;
    }

    /// <summary>A SYN, which is repeated as Linux does it.</summary>
    /// <param name="answered">Called in the caller's kernel, once: with who listens, or with null if the connection is refused.</param>
    /// <param name="isWanted">False once the caller has given up.</param>
    public void Connect(Host from, Host to, string service, Action<Process?> answered, Func<bool> isWanted)
    {
        var isAnswered = false;
        Try(again: 1);

        void Try(double again)
        {
            if (isAnswered || !isWanted())
                return;
            Send(from, to, () => Answer(to.Find(service) is { Listener: not null } listener ? listener : null));
            world.After(again, () => Try(2 * again));
        }

        void Answer(Process? listener) => Send(to, from, () =>
            {
                if (!isAnswered && isWanted())
                    answered(listener);
                isAnswered = true;
            });
    }
}
