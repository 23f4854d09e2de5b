using Ballast.Admin.Hosts;
using Ballast.Drills.Targets;

namespace Ballast.Apply.Faults;

internal enum FaultAction
{
    /// <summary>Starts the deadline, unless one is running.</summary>
    Begin,

    /// <summary>Starts the deadline anew.</summary>
    Renew,

    /// <summary>Calls the deadline off.</summary>
    End,
    LoadImage,
    ListProcesses,
    MeasureUsage,
    Signal,
    Freeze,
    PowerOff,
    Reboot,
    Impair,
    Heal,

    /// <summary>What happens at the deadline.</summary>
    Undo,
}

/// <summary>What a drill asks of a machine's own <c>ballast</c>, as JSON in an argument.</summary>
internal sealed record FaultRequest(FaultAction Action)
{
    public string? Component { get; init; }

    public ComponentSignal Signal { get; init; }

    /// <summary>The machine's address in the cluster.</summary>
    public string? Address { get; init; }

    /// <summary>The addresses that it is cut off from.</summary>
    public IReadOnlyList<string> Peers { get; init; } = [];

    public int LostPerMille { get; init; }

    public int KilobitsPerSecond { get; init; }
}

/// <param name="Done">False if the component is not running, no container can run, or another drill has begun.</param>
internal sealed record FaultAnswer(bool Done)
{
    public IReadOnlyList<int> Processes { get; init; } = [];

    public HostUsage? Usage { get; init; }
}
