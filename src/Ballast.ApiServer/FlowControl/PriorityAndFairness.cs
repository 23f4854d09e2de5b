using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Bootstrap;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Supervision;

namespace Ballast.ApiServer.FlowControl;

/// <param name="Seats">The total across all priority levels.</param>
/// <param name="MemoryBudget">In MiB, for the large lists of each priority level.</param>
/// <param name="MaxWait">How long a request waits in a queue before it gets 429.</param>
internal sealed record FlowControlLimits(int Seats, int MemoryBudget, TimeSpan MaxWait)
{
    /// <exception cref="UsageException">There are no seats.</exception>
    public static FlowControlLimits FromFlags(long inFlight, int memoryBudget, TimeSpan requestTimeout)
    {
        if (inFlight == 0)
            throw new UsageException(
                "--max-requests-inflight and --max-mutating-requests-inflight must add up to more than 0; "
                    + "for no limit, also pass --enable-priority-and-fairness=false"
            );
        if (memoryBudget == 0)
            memoryBudget = (int)Math.Clamp((GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >> 20) / 16, 64, 1024);
        return new((int)Math.Min(inFlight, 1_000_000), memoryBudget, requestTimeout / 4);
    }
}

/// <summary>API priority and fairness (KEP-1040): sorts requests into priority levels, and shares the server among these.</summary>
internal sealed class PriorityAndFairness
{
    private const int BytesPerSeat = 100_000;
    private const int MaxSeatsFromCache = 10;
    private static readonly TimeSpan BorrowingPeriod = TimeSpan.FromSeconds(10);

    private readonly FlowControlLimits _limits;
    private readonly IResourceCatalog _catalog;
    private readonly ComponentContext _context;
    private readonly Utilization _reads;
    private readonly Utilization _writes;
    private readonly WatchCounts _watches = new();
    private readonly Lock _lock = new(); // one change at a time; requests do not take it
    private volatile FlowSchema[] _schemas = [];
    private volatile Dictionary<string, PriorityLevel> _levels = [];

    /// <summary>The default configuration is in force until <see cref="RunAsync"/> has read the cluster's.</summary>
    public PriorityAndFairness(FlowControlLimits limits, IResourceCatalog catalog, ComponentContext context)
    {
        _limits = limits;
        _catalog = catalog;
        _context = context;
        _reads = Utilization.OfKind("readOnly", context.Time);
        _writes = Utilization.OfKind("mutating", context.Time);
        Configure([.. Defaults(FlowControlObjects.Schemas)], [.. Defaults(FlowControlObjects.Levels)]);
    }

    public IEnumerable<PriorityLevel> Levels => _levels.Values.OrderBy(level => level.Name, StringComparer.Ordinal);

    /// <summary>Waits for the request's seats. Null for streams such as exec and logs, which take none.</summary>
    /// <exception cref="StatusException">TooManyRequests.</exception>
    public async ValueTask<IFlowTicket?> AdmitAsync(ApiRequest request)
    {
        var user = request.User;
        var info = request.Info;
        var http = request.Http;
        if (info.IsLongRunning && info.Verb != "watch")
            return null;
        var schema = Classify(user, info);
        http.Response.Headers["X-Kubernetes-PF-FlowSchema-UID"] = schema.Uid;
        http.Response.Headers["X-Kubernetes-PF-PriorityLevel-UID"] = schema.Level.Settings.Uid;

        var requester = new Requester(schema.FlowOf(user, info), user.Name, http.Request.Headers.UserAgent.ToString(), info);
        var ofKind = info.Verb is "get" or "list" or "watch" ? _reads : _writes;
        var ticket = new FlowTicket(schema, requester, ofKind, _limits.MaxWait, _context.Time);
        if (info.IsLongRunning)
            TrackWatch(request, ticket);
        else if (ofKind == _writes)
            schema.Metrics.Watchers.Observe(_watches.InterestedIn(info));
        await ticket.TakeSeatsAsync((int)Math.Clamp(SeatsFor(request), 1, schema.Level.Settings.MaxSeats), request.Cancel);
        return ticket;
    }

    private void TrackWatch(ApiRequest watch, FlowTicket ticket)
    {
        _watches.Add(watch.Info, 1);
        watch.Http.Response.OnStarting(() =>
        {
            ticket.ReleaseSeats();
            return Task.CompletedTask;
        });
        watch.Http.Response.OnCompleted(() =>
        {
            _watches.Add(watch.Info, -1);
            return Task.CompletedTask;
        });
    }

    /// <summary>Follows the configuration, and lets levels borrow. It ends as soon as either fails.</summary>
    public Task RunAsync(CancellationToken stop) =>
        Supervisor.RunAsync([new FlowControlObjects(_catalog, Configure, _context).RunAsync, BorrowAsync], stop);

    internal FlowSchema Classify(UserInfo user, RequestInfo info)
    {
        var schemas = _schemas;
        foreach (var schema in schemas)
        {
            if (schema.Matches(user, info))
                return schema;
        }
        return schemas[^1];
    }

    /// <summary>A level that is gone still serves the requests that it has. A schema whose level is missing is ignored.</summary>
    internal void Configure(IReadOnlyList<JsonObject> schemas, IReadOnlyList<JsonObject> levels)
    {
        levels = [.. levels.UnionBy(Mandatory(FlowControlObjects.Levels), level => level.Name)];
        var shares = levels.Sum(LevelSettings.SharesOf);
        lock (_lock)
        {
            foreach (var gone in _levels.Keys.Except(levels.Select(level => level.Name)))
                LevelMetrics.Remove(_levels[gone]);
            _levels = levels
                .Select(level => Updated(level.Name, LevelSettings.Read(level, _limits.Seats, shares)))
                .ToDictionary(level => level.Name);
            ShareOutSeats();
            schemas =
            [
                .. schemas
                    .Where(schema => _levels.ContainsKey(FlowControlObjects.LevelOf(schema)))
                    .UnionBy(Mandatory(FlowControlObjects.Schemas), schema => schema.Name),
            ];
            FlowMetrics.Series.Update(_schemas.Select(schema => schema.Name), schemas.Select(schema => schema.Name), _context.Time);
            _schemas =
            [
                .. schemas
                    .Select(schema => new FlowSchema(schema, _levels[FlowControlObjects.LevelOf(schema)]))
                    .OrderBy(schema => schema.Precedence)
                    .ThenBy(schema => schema.Name, StringComparer.Ordinal),
            ];
        }
    }

    internal void AdjustLimits()
    {
        lock (_lock)
        {
            foreach (var level in _levels.Values)
                level.SampleDemand();
            ShareOutSeats();
        }
    }

    private async Task BorrowAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(BorrowingPeriod, _context.Time);
        while (await timer.WaitForNextTickAsync(stop))
            AdjustLimits();
    }

    private PriorityLevel Updated(string name, LevelSettings settings)
    {
        var level = _levels.GetValueOrDefault(name) ?? new(name, settings, _limits.MemoryBudget, _context);
        level.Settings = settings;
        return level;
    }

    private void ShareOutSeats()
    {
        var levels = _levels.Values;
        var fraction = Borrowing.FairFraction([.. levels.Select(level => level.Wanted)], levels.Sum(level => level.Settings.Nominal));
        LevelMetrics.FairFraction.Set(fraction);
        foreach (var level in levels)
            level.SetLimit((int)Math.Round(level.Wanted.At(fraction)));
        var capacity = new Capacity(_limits.Seats, _limits.Seats, levels.Sum(level => level.QueuePlaces));
        _reads.Publish(capacity);
        _writes.Publish(capacity);
    }

    /// <summary>A list takes a seat for each 100 KB that it has to look at.</summary>
    private long SeatsFor(ApiRequest request)
    {
        if (
            request.Info is not { Verb: "list", Name: "" } info
            || _catalog.Find(new GroupResource(info.Group, info.Resource)) is not { Definition.Virtual: null } store
        )
            return 1;
        var query = request.Http.Request.Query;
        var (count, averageBytes) = store.Objects.Estimate(info.Namespace.Length == 0 ? "" : info.Namespace + "/");
        if (info.FieldSelector.Length + info.LabelSelector.Length == 0 && int.TryParse(query["limit"], out var limit) && limit > 0)
            count = Math.Min(count, limit);
        var seats = ((long)count * averageBytes / BytesPerSeat) + 1;
        var mayReadEtcd = query.ContainsKey("continue") || query["resourceVersion"].ToString() is not ("" or "0");
        return mayReadEtcd ? seats : Math.Min(seats, MaxSeatsFromCache);
    }

    private static IEnumerable<JsonObject> Defaults(GroupResource resource) =>
        DefaultFlowControl.All.Where(o => o.Resource == resource).Select(o => o.Document);

    // Deleting these must not lock the administrators out, or leave a request without a level.
    private static IEnumerable<JsonObject> Mandatory(GroupResource resource) =>
        Defaults(resource).Where(o => DefaultFlowControl.IsMandatory(o.Name));
}
