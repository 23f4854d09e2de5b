namespace Ballast.Bench.Load;

/// <summary>What to measure, and how hard.</summary>
internal sealed record BenchOptions
{
    /// <summary>Requests that are in progress at once.</summary>
    public int Clients { get; init; } = 32;

    /// <summary>HTTP/2 connections that the clients share.</summary>
    public int Connections { get; init; } = 32;

    /// <summary>ConfigMaps in the namespace.</summary>
    public int Objects { get; init; } = 3000;

    public int Watchers { get; init; } = 200;

    /// <summary>Writes a second while watchers watch; 0 for as many as there can be.</summary>
    public int WatchedWrites { get; init; } = 235;

    /// <summary>Hollow nodes that pods are scheduled to.</summary>
    public int Nodes { get; init; } = 5000;

    public int Crds { get; init; } = 500;

    /// <summary>Pods that are started at once on one node.</summary>
    public int Pods { get; init; } = 100;

    /// <summary>How long idle components are left alone. The last third is measured.</summary>
    public TimeSpan Rest { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>How long live nodes are measured before and after a control plane dies.</summary>
    public TimeSpan Phase { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Also the works of <c>--cluster</c>.</summary>
    public bool NeedsControllers { get; init; }

    /// <summary>Every work that can be measured beside upstream's programs.</summary>
    public bool ComparesAll { get; init; }

    /// <summary>Ours runs once more, at another size.</summary>
    public bool MeasuresGrowth { get; init; }

    /// <summary>How long each kind of request is measured.</summary>
    public TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long each kind of request runs before it is measured: the server compiles while it runs.</summary>
    public TimeSpan WarmUp { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>Keys of <see cref="Workloads.Works"/>; empty for all.</summary>
    public IReadOnlyCollection<string> Only { get; init; } = [];

    public bool Includes(Workloads.Work work) => Only.Count == 0 || Only.Contains(work.Case);

    public BenchOptions Resized(double factor)
    {
        return this with
        {
            Objects = Times(Objects, factor),
            Watchers = Times(Watchers, factor),
            Nodes = Times(Nodes, factor),
            Crds = Times(Crds, factor),
            Pods = Times(Pods, factor),
        };

        static int Times(int count, double factor) => Math.Max(1, (int)Math.Round(count * factor));
    }
}
