using System.Buffers;
using Ballast.ApiServer.Handlers;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Health;

namespace Ballast.ApiServer.Server;

/// <summary>
/// Serves <see cref="HeartbeatApi"/>, so that the load balancers of a thousand nodes need not ask. Safe for concurrent use.
/// </summary>
/// <param name="isReady">Runs the checks of <c>/readyz</c>.</param>
internal sealed class ReadyzHeartbeats(Func<Task<bool>> isReady, TimeProvider time)
{
    /// <summary>A node needs one. The balancers in front share an account.</summary>
    internal const int MostPerUser = 32;

    private const int MostInAll = 20_000;

    /// <summary>The client is then authenticated again. A balancer ends its stream sooner.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(20);
    private static readonly TimeSpan ShortestPeriod = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LongestPeriod = TimeSpan.FromMinutes(1);

    private readonly HeartbeatSchedule _schedule = new(isReady, time);
    private readonly Lock _gate = new(); // Guards the fields below.
    private readonly Dictionary<string, int> _streams = []; // by user
    private int _allStreams;

    /// <summary>Ends the answer when the server is no longer ready.</summary>
    /// <returns>False, with nothing sent, if the request is to get the usual answer.</returns>
    public async Task<bool> TryServeAsync(ApiRequest request, CancellationToken shuttingDown)
    {
        if (PeriodOf(request) is not { } period)
            return false;
        if (await _schedule.CurrentAsync().WaitAsync(request.Cancel) is null)
            return false;
        if (!TryCount(request.User.Name, +1))
            return false;
        using var deadline = new CancellationTokenSource(Lifetime, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(request.Cancel, request.Draining, shuttingDown, deadline.Token);
        var output = request.Http.Response.BodyWriter;
        var group = _schedule.Join(period);
        try
        {
            Answer.Begin(request, 200, HeartbeatApi.MediaType);
            await output.FlushAsync(end.Token);
            while (await _schedule.NextAsync(group).WaitAsync(end.Token) is { } heartbeat)
            {
                output.Write([heartbeat]);
                await output.FlushAsync(end.Token);
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested) { }
        finally
        {
            _schedule.Leave(group);
            TryCount(request.User.Name, -1);
        }
        return true;
    }

    /// <summary>Anonymous clients may not hold a request open.</summary>
    private static TimeSpan? PeriodOf(ApiRequest request) =>
        request.Info.AsksForHeartbeats
        && request.User.Groups.Contains("system:authenticated")
        && GoDuration.TryParse(request.Http.Request.Query[HeartbeatApi.Parameter].ToString(), out var period)
        && period >= ShortestPeriod
        && period <= LongestPeriod
            ? period
            : null;

    private bool TryCount(string user, int change)
    {
        lock (_gate)
        {
            var count = _streams.GetValueOrDefault(user) + change;
            if (count > MostPerUser || _allStreams + change > MostInAll)
                return false;
            _streams[user] = count;
            _allStreams += change;
            if (count == 0)
                _streams.Remove(user);
            return true;
        }
    }
}
