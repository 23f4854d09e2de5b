namespace Ballast.Drills.Targets;

/// <summary>Breaks and repairs whole hosts. Nothing cancels either, and a repair copes with a fault that is half done.</summary>
public interface IFaultInjector
{
    /// <summary>Everything on the host ends at once, and its peers are not told that its connections have closed.</summary>
    Task PowerOffAsync(string host);

    /// <summary>The host stops its pods, and then the rest in a safe order.</summary>
    Task ShutDownAsync(string host);

    /// <summary>A host that was powered off gets its network back, and nothing else.</summary>
    /// <exception cref="Admin.ClusterException">It is a machine.</exception>
    Task BootWithoutDaemonsAsync(string host);

    /// <summary>Repairs any of the three.</summary>
    Task StartAsync(string host);

    /// <summary>Every process of the host hangs, with its connections open.</summary>
    Task FreezeAsync(string host);

    /// <exception cref="Admin.ClusterException">This host cannot be impaired in this way.</exception>
    Task ImpairAsync(string host, Impairment impairment);

    /// <summary>Repairs a freeze or an impairment.</summary>
    Task HealAsync(string host);
}
