namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>
/// Follows a runtime: learns what it is, relists, and asks for its status. CRI reports no changes, so that is done every second as
/// upstream does, or when containerd has news.
/// </summary>
internal sealed class CriMonitor : IAsyncDisposable
{
    private static readonly TimeSpan RelistTimeout = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly CriConnection _connection;
    private readonly CriSettings _settings;
    private readonly CriCache _cache;
    private readonly CriRelister _relister;
    private readonly CriHealth _health;
    private readonly CriLogRotation _rotation;
    private readonly Func<CancellationToken, Task> _prepare;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly RelistTimer _relists;
    private readonly Task _following;
    private Task _rotating = Task.CompletedTask;

    /// <param name="prepare">What has to be done as soon as the runtime answers, and again after it was down.</param>
    public CriMonitor(
        CriConnection connection,
        CriSettings settings,
        CriCache cache,
        CriRelister relister,
        CriHealth health,
        Func<CancellationToken, Task> prepare,
        TimeProvider time,
        ILogger logger
    )
    {
        _connection = connection;
        _settings = settings;
        _prepare = prepare;
        _time = time;
        _logger = logger;
        _cache = cache;
        _relister = relister;
        _health = health;
        _rotation = new CriLogRotation(time, logger, settings.Containers.LogMaxSize, settings.Containers.LogMaxFiles);
        _relists = new(time);
        _following = Task.Run(FollowAsync);
    }

    /// <summary>Assumed to be the most common runtime until it responds.</summary>
    public string Name { get; private set; } = "containerd";

    public string Version { get; private set; } = "";

    public RuntimeFeatures? Features { get; private set; }

    public bool IgnoresSELinux { get; private set; }

    public void RelistSoon() => _relists.Hurry(RelistTimer.Eager);

    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested)
            return;
        await _stopping.CancelAsync();
        await _following;
        await _rotating.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // It logs all but its cancellation.
        _stopping.Dispose();
    }

    private async Task FollowAsync()
    {
        var prepared = false;
        var shims = new Containerd.LeakedShims(_connection.Socket, _time, _logger);
        var ends = new Containerd.ContainerEnds(_connection, () => _relists.Hurry(RelistTimer.AfterEnd), _logger);
        try
        {
            while (true)
            {
                using var deadline = new CancellationTokenSource(RelistTimeout, _time);
                using var round = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token, deadline.Token);
                try
                {
                    if (!prepared)
                        await PrepareAsync(round.Token);
                    prepared = true;
                    await _relister.RelistAsync(round.Token);
                    // Not awaited: a slow or broken log has no say in the node's health.
                    if (_rotating.IsCompleted)
                        _rotating = _rotation.CheckAsync(_cache.RunningLogs(), ReopenAsync, _stopping.Token);
                    shims.Sweep();
                    var status = await _connection.Runtime.StatusAsync(new(), cancellationToken: round.Token).Answer(round.Token);
                    Features = CriStatuses.FeaturesOf(status);
                    _health.NoteStatus(status);
                    if (Name == "containerd")
                        ends.EnsureSubscribed(_stopping.Token);
                }
                catch (Exception e)
                {
                    _stopping.Token.ThrowIfCancellationRequested(); // A call may fail just as it is cancelled.
                    prepared &= e is not RuntimeException { IsOutage: true }; // It may come back as another version.
                    _health.NoteFailure(deadline.IsCancellationRequested ? "it does not answer" : e.Message);
                }
                var isCalm = _health.IsWell && !_relister.HasStatusErrors && !ends.Subscription.IsCompleted;
                await _relists.WaitAsync(isCalm ? RelistTimer.Calm : RelistTimer.Polling, _stopping.Token);
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            await ends.Subscription.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task PrepareAsync(CancellationToken cancel)
    {
        var version = await _connection.Runtime.VersionAsync(new(), cancellationToken: cancel).Answer(cancel);
        Name = version.RuntimeName;
        Version = version.RuntimeVersion.TrimStart('v');
        _settings.Cgroups.Driver = await CgroupDriverChoice.MakeAsync(_connection, Name, _settings.SystemdCgroups, _logger, cancel);
        var status = await _connection.Runtime.StatusAsync(new() { Verbose = true }, cancellationToken: cancel).Answer(cancel);
        Features = CriStatuses.FeaturesOf(status);
        IgnoresSELinux =
            !_settings.HasSELinux
            || status.Info.GetValueOrDefault("config")?.Contains("\"enableSelinux\":false", StringComparison.Ordinal) == true;
        await _prepare(cancel);
    }

    private async Task ReopenAsync(string containerId, CancellationToken cancel) =>
        await _connection.Runtime.ReopenContainerLogAsync(new() { ContainerId = containerId }, cancellationToken: cancel).Answer(cancel);
}
