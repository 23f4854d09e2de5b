using System.Net;

namespace Ballast.Simulation.Tests.Worlds;

/// <summary>A machine: its clocks, its services, and what is wrong with it. A service that ends is started again.</summary>
internal sealed class Host(World world, string name, int index)
{
    /// <summary>How long a starved host runs between two stalls.</summary>
    private const double TimeSlice = 0.05;

    private readonly OrderedDictionary<string, Action<Process>> _services = [];
    private readonly Dictionary<string, Process> _running = [];
    private double _runsAt;
    private double _syncedAt;

    public World World => world;

    public string Name => name;

    public int Index => index;

    public IPAddress Address { get; } = new([10, 0, 0, (byte)(index + 1)]);

    /// <summary>How fast its clocks run.</summary>
    public double Rate { get; } = 1 + (world.Chance(0.5) ? world.Drift : -world.Drift);

    public double MonotonicOffset { get; private set; } = world.Between(0, 1e5);

    public double WallOffset { get; set; }

    public bool IsOn { get; private set; } = true;

    /// <summary>Counts its power cuts.</summary>
    public int Boot { get; private set; }

    /// <summary>As a virtual machine that is paused: its kernel answers nothing either.</summary>
    public double FrozenUntil { get; set; }

    /// <summary>How long its processes stall between their time slices.</summary>
    public Slowness Processor { get; set; }

    public Slowness Disk { get; set; }

    /// <summary>How long its packets take.</summary>
    public Slowness Link { get; set; }

    public bool KernelRuns => IsOn && world.Now >= FrozenUntil;

    public IReadOnlyList<string> Services => _services.Keys;

    /// <summary>When its processes may run next.</summary>
    public double RunsAt
    {
        get
        {
            if (world.Now > _runsAt + TimeSlice && Processor.Draw(world) is > 0 and var stall)
                _runsAt = world.Now + stall;
            return Math.Max(_runsAt, FrozenUntil);
        }
    }

    /// <summary>What is left of the sync that is under way. On a slow disk, one follows the other.</summary>
    public double UntilSynced
    {
        get
        {
            if (world.Now >= _syncedAt)
                _syncedAt = world.Now + Disk.Draw(world);
            return _syncedAt - world.Now;
        }
    }

    public event Action? LostPower;

    public void AddService(string service, Action<Process> main)
    {
        _services[service] = main;
        StartAfter(world.Between(0, 1), service);
    }

    /// <summary>Null while it does not run.</summary>
    public Process? Find(string service) => _running.GetValueOrDefault(service);

    public void PowerOff(double seconds)
    {
        if (!IsOn)
            return;
        (IsOn, Boot, FrozenUntil, MonotonicOffset) = (false, Boot + 1, 0, world.Between(0, 1e5));
        foreach (var service in Services)
            Find(service)?.End(downtime: 0);
        LostPower?.Invoke();
        world.After(seconds, () =>
        {
            world.Trace.Add(name, "boots");
            IsOn = true;
            foreach (var service in Services)
                StartAfter(world.Between(0, 1), service);
        });
    }

    public override string ToString() => name;

    internal void Ended(Process process, double downtime)
    {
        _running.Remove(process.Service);
        if (IsOn)
            StartAfter(downtime, process.Service);
    }

    private void StartAfter(double seconds, string service)
    {
        var boot = Boot;
        world.After(seconds, () =>
        {
            if (boot != Boot || !IsOn || _running.ContainsKey(service))
                return;
            var process = _running[service] = new(this, service);
            process.Do(() => _services[service](process));
        });
    }
}

/// <summary>Something takes between half of <paramref name="Most"/> and all of it, up to a moment.</summary>
internal readonly record struct Slowness(double Most, double Until)
{
    public double Draw(World world) => world.Now < Until ? Math.Min(world.Between(Most / 2, Most), Until - world.Now) : 0;
}
