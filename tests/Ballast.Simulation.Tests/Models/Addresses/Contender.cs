using Ballast.ComponentBase.VirtualAddresses;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Models.Addresses;

/// <summary>A process that competes for addresses, and what a test can do to it.</summary>
internal sealed class Contender
{
    /// <param name="pool">How many addresses of Services; 0 for the API's endpoint.</param>
    public Contender(Segment segment, Host host, int pool = 0, bool isLegacy = false)
    {
        (Process, Kernel) = (new(host, "vip"), segment[host]);
        host.LostPower += () => Process.FrozenUntil = 1e9;
        Elector = segment.ElectorIn(Process);
        var candidacy = new Candidacy(() => Fitness)
        {
            IsPrompt = () => IsPrompt,
            UnfitGrace = TimeSpan.FromSeconds(pool > 0 ? 5 : 0),
            Grace = pool > 0 ? new(() => true, () => false) : null,
        };
        var runs = Enumerable.Range(0, Math.Max(1, pool)).Select(i => Elector.RunAsync(Segment.VipNumber(i), candidacy, Stop.Token));
        Run = Process.ObserveAsync(isLegacy ? new LegacyHolder(Kernel, Process, pool > 0).RunAsync(Stop.Token) : Task.WhenAll(runs));
    }

    public Process Process { get; }

    public Kernel Kernel { get; }

    public AddressElector Elector { get; }

    public Task Run { get; }

    public CancellationTokenSource Stop { get; } = new();

    public Fitness Fitness { get; set; } = Fitness.Fit;

    public bool IsPrompt { get; set; } = true;

    public Host Host => Process.Host;

    public bool Has => Kernel.Has(Segment.Vip.Address);
}
