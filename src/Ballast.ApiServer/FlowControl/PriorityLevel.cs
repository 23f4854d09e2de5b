using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.FlowControl;

/// <summary>The runtime state of a priority level. It outlives changes to its configuration, and so do the requests in it.</summary>
internal sealed class PriorityLevel
{
    // Upstream's factor. With a sample every 10 s, demand is half forgotten after five minutes.
    private const double Smoothing = 0.977;

    // Sending takes processor time too, however little memory a list needs.
    private const int MostLargeLists = 32;
    private static readonly Queuing MemoryQueuing = new(Queues: 64, HandSize: 4, QueueLengthLimit: 50);

    private readonly int _memoryBudget;
    private readonly TokenBucket _reports;
    private readonly ILogger _log;

    /// <param name="name">The object's name.</param>
    /// <param name="settings">Take effect with <see cref="SetLimit"/>.</param>
    /// <param name="memoryBudget">In MiB.</param>
    public PriorityLevel(string name, LevelSettings settings, int memoryBudget, ComponentContext context)
    {
        Name = name;
        Settings = settings;
        _memoryBudget = memoryBudget;
        Seats = new(context.Time);
        Memory = new(context.Time);
        Utilization = Utilization.OfLevel(name, context.Time);
        Memory.Configure(memoryBudget, MemoryQueuing);
        _reports = new(perSecond: 0.1, burst: 2, context.Time);
        _log = context.Logs.CreateLogger("FlowControl");
    }

    public string Name { get; }

    public LevelSettings Settings { get; set; }

    public QueueSet Seats { get; }

    /// <summary>The budget for large lists. A seat here is one MiB.</summary>
    public QueueSet Memory { get; }

    public Utilization Utilization { get; }

    public double QueuePlaces => Settings.Queuing is { } queuing ? (double)queuing.Queues * queuing.QueueLengthLimit : 0;

    public Demand Demand { get; private set; }

    public double SmoothedDemand { get; private set; }

    /// <summary>A level that has lent seats gets them back as soon as it wants them.</summary>
    public SeatRequest Wanted
    {
        get
        {
            var least = Math.Clamp(Demand.HighWatermark, Settings.Lower, Settings.Nominal);
            return Settings.IsExempt ? new(least, least, least) : new(least, Math.Max(least, SmoothedDemand), Settings.Upper);
        }
    }

    public int MebibytesFor(long bytes) => (int)Math.Max(_memoryBudget / MostLargeLists, bytes >> 20);

    public void SampleDemand()
    {
        Demand = Seats.TakeDemand();
        var envelope = Demand.Average + Demand.Deviation;
        SmoothedDemand = Math.Max(envelope, (Smoothing * SmoothedDemand) + ((1 - Smoothing) * envelope));
    }

    public void SetLimit(int seats)
    {
        Seats.Configure(Settings.IsExempt ? int.MaxValue : seats, Settings.Queuing);
        LevelMetrics.Publish(this, seats);
        Utilization.Publish(new(seats, Settings.Nominal, QueuePlaces));
    }

    /// <summary>Names the user who asks for the most, who is often not the one that has to wait.</summary>
    public void ReportOverload(QueueSet full)
    {
        if (!_reports.TryTake())
            return;
        var users = full.Claims().ToLookup(claim => claim.Requester.User);
        if (users.MaxBy(claims => claims.Sum(claim => (long)claim.Seats)) is not { } heaviest)
            return;
        var largest = heaviest.MaxBy(claim => claim.Seats)!.Requester;
        _log.LogWarning(
            "Priority level {Level} is out of {What}. Its heaviest user is \"{User}\": userAgent=\"{UserAgent}\" requests={Requests} "
                + "demand=\"{Amount} {Unit}\" largest=\"{Verb} {Path}\" otherUsers={Others}",
            Name,
            full == Memory ? "memory for lists" : "seats",
            heaviest.Key,
            largest.UserAgent,
            heaviest.Count(),
            heaviest.Sum(claim => (long)claim.Seats),
            full == Memory ? "MiB" : "seats",
            largest.Info.Verb,
            largest.Info.Path,
            users.Count - 1
        );
    }
}
