using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;

namespace Ballast.Drills.Stages;

/// <summary>Gives a host of <c>up</c> only so much memory beyond what it uses now. If it takes more, the kernel kills within it.</summary>
internal sealed class SmallHost
{
    private readonly Host _host;
    private readonly Cgroup _origin;

    /// <exception cref="UnplayableException">This machine has no cgroups for memory.</exception>
    public SmallHost(Host host)
    {
        var first = new HostProcesses(host.Paths).List()[0];
        _host = host;
        _origin = Cgroup.OfMemory($"{first.Id}") ?? throw new UnplayableException("this machine has no cgroups");
        // With v2, a group that has processes cannot limit the memory of its children.
        Group = (_origin.IsV2 ? new("/") : _origin).Child($"ballast-drill-{first.Id}");
    }

    public Cgroup Group { get; }

    /// <summary>Leaves each control plane so many bytes, until the scenario is over.</summary>
    public static List<SmallHost> Shrink(Stage stage, long bytes)
    {
        var small = stage.Up.Hosts.Where(host => host.IsControlPlane).Select(host => new SmallHost(host.Host)).ToList();
        stage.Cleanups.Add("end the limits on memory", () => small.ForEach(host => host.Restore()));
        small.ForEach(host => host.Leave(bytes));
        return small;
    }

    /// <exception cref="BreachException">The kernel has killed a process of one of the hosts.</exception>
    public static void RequireNoKills(IEnumerable<SmallHost> hosts, string promise)
    {
        var killed = hosts.Sum(host => host.Group.OomKills());
        if (killed > 0)
            throw new BreachException(new(promise, $"the kernel has killed {killed} processes for lack of memory", []));
    }

    /// <summary>A cgroup is not charged for what a process had before it came in, so the limit is what the host has left.</summary>
    public void Leave(long bytes)
    {
        try
        {
            Group.LimitMemory(bytes);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            throw new UnplayableException($"this machine cannot limit a host's memory: {refused.Message}");
        }
        MoveAll(() => new HostProcesses(_host.Paths).List().Select(process => process.Id), Group);
    }

    public void Restore()
    {
        MoveAll(Group.Processes, _origin);
        Group.Remove();
    }

    /// <summary>A process may fork before it is moved.</summary>
    private static void MoveAll(Func<IEnumerable<int>> processes, Cgroup to)
    {
        var moved = new HashSet<int>();
        while (processes().Where(moved.Add).ToList() is [_, ..] more)
        {
            foreach (var process in more)
            {
                try
                {
                    to.AddToMemory(process);
                }
                catch (IOException) when (HostProcess.StateOf(process) == "not running")
                {
                    // It has just ended.
                }
            }
        }
    }
}
