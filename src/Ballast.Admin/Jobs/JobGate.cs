using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Linux;
using Ballast.Etcd;
using k8s.Autorest;
using Microsoft.Extensions.Logging;

namespace Ballast.Admin.Jobs;

/// <summary>
/// Control planes share a schedule, so a heavy job would strike all of them at once. The gate runs it on one host at a time, only if that
/// host can afford it, and not while the quorum is at risk or an operator has paused it. See docs/on-call/jobs.md.
/// </summary>
/// <param name="connect">Makes a client, which is disposed of here.</param>
public sealed class JobGate(Func<ApiClient> connect, string host, TimeProvider time, ILogger logger)
{
    /// <summary>For a holder that is alive. It takes up to a minute more to find that one is dead.</summary>
    private static readonly TimeSpan TurnWait = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MemoryEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ClusterEvery = TimeSpan.FromSeconds(5);

    /// <summary>Only an elected leader runs these jobs, so what its predecessor has reported is its own now.</summary>
    public bool IsElected { get; init; }

    private DeferralReports Reports => field ??= new(connect, host, time, logger) { IsElected = IsElected };

    internal MemoryWatch Memory { get; init; } = new(MachineMemory.Spare, time);

    internal Func<string, long> FreeDisk { get; init; } = DiskSpace.FreeOn;

    /// <param name="work">Stops and cleans up when its token fires. It may itself find that it has to be put off.</param>
    /// <exception cref="JobDeferredException">It is put off, and that has been reported. The work does not run any more.</exception>
    public async Task<T> RunAsync<T>(Job job, Func<CancellationToken, Task<T>> work, CancellationToken cancel)
    {
        try
        {
            using var api = connect();
            DiskSpace.Require(job, FreeDisk);
            var result = await (job.IsEssential ? RunEssentialAsync(api, job, work, cancel) : RunExpendableAsync(api, job, work, cancel));
            await Reports.ClearAsync(job.Kind, cancel);
            return result;
        }
        catch (JobDeferredException deferred)
        {
            await Reports.ReportAsync(job.Kind, deferred, cancel);
            throw;
        }
    }

    /// <summary>For work whose size is not known beforehand, and that asks again before each write.</summary>
    /// <exception cref="JobDeferredException">It would eat into the reserve.</exception>
    public void RequireDisk(Job job) => DiskSpace.Require(job, FreeDisk);

    /// <summary>Takes back the report of a job that was put off, and is due no more.</summary>
    public Task ForgetAsync(string kind, CancellationToken cancel) => Reports.ClearAsync(kind, cancel);

    /// <summary>True also if the API does not answer: an outage is when an operator pauses, and needs what a job would delete.</summary>
    public async Task<bool> MayBePausedAsync(CancellationToken cancel)
    {
        try
        {
            using var api = connect();
            return await PauseAsync(api, cancel) is not null;
        }
        catch (JobDeferredException)
        {
            return true;
        }
    }

    /// <exception cref="JobDeferredException">The API or etcd refuses, or does not answer soon.</exception>
    internal static async Task<T> AskAsync<T>(Func<CancellationToken, Task<T>> ask, TimeProvider time, CancellationToken cancel)
    {
        using var limit = new CancellationTokenSource(AnswerLimit, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        try
        {
            return await ask(both.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new JobDeferredException($"the cluster has not answered in {AnswerLimit.TotalSeconds} s", "ballast status");
        }
        catch (HttpOperationException refused) when (refused.IsForbidden)
        {
            // As after a restore of a snapshot from before the gate.
            throw new JobDeferredException("the Role kube-system/ballast:jobs is missing", "ballast etcd snapshot schedule --key FILE");
        }
        catch (Exception failed) when (failed.IsApiFailure || failed is EtcdException)
        {
            cancel.ThrowIfCancellationRequested();
            throw new JobDeferredException($"the cluster cannot be asked: {failed.ApiMessage}", "ballast status");
        }
    }

    private async Task<T> RunEssentialAsync<T>(ApiClient api, Job job, Func<CancellationToken, Task<T>> work, CancellationToken cancel)
    {
        Task<T>? running = null;
        try
        {
            // Only to learn soon that there is no API.
            await PauseAsync(api, cancel);
            await JobTurn.HoldAsync(api, job.Kind, host, TurnWait, time, WhileItLastsAsync, cancel);
        }
        catch (JobDeferredException deferred)
        {
            logger.LogWarning("{Job} goes on without its turn: {Reason}", job.Kind, deferred.Message);
        }
        return await (running ?? work(cancel));

        async Task WhileItLastsAsync(CancellationToken lost)
        {
            running = Task.Run(() => work(cancel), cancel);
            await ((Task)running).WaitAsync(job.Limit, time, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<T> RunExpendableAsync<T>(ApiClient api, Job job, Func<CancellationToken, Task<T>> work, CancellationToken cancel)
    {
        await AdmitAsync();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task<T>? running = null;
        try
        {
            await JobTurn.HoldAsync(api, job.Kind, host, TurnWait, time, InTurnAsync, cancel);
            return await running!;
        }
        catch (JobDeferredException) when (running is not null)
        {
            Memory.NoteStop();
            throw;
        }
        finally
        {
            // The turn is already given back: work that hangs holds up nobody but this host.
            await stop.CancelAsync();
            await (running ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task AdmitAsync()
        {
            Memory.Admit(job);
            await RequireClusterAsync(api, job, cancel);
        }

        async Task InTurnAsync(CancellationToken lost)
        {
            // The wait may have been long.
            await AdmitAsync();
            running = Task.Run(() => work(stop.Token), stop.Token);
            await WatchAsync(api, job, running, lost, cancel);
        }
    }

    /// <summary>Returns when the work is over.</summary>
    /// <exception cref="JobDeferredException">It has to stop.</exception>
    private async Task WatchAsync(ApiClient api, Job job, Task running, CancellationToken lost, CancellationToken cancel)
    {
        var start = time.GetTimestamp();
        var asked = time.GetTimestamp();
        while (await Task.WhenAny(running, Task.Delay(MemoryEvery, time, cancel)) != running)
        {
            cancel.ThrowIfCancellationRequested();
            Memory.Check();
            if (lost.IsCancellationRequested)
                throw new JobDeferredException("it was stopped, because its turn was not renewed in time", "ballast status");
            if (time.GetElapsedTime(start) >= job.Limit)
                throw new JobDeferredException(
                    $"it was stopped after {job.Limit.TotalMinutes:0} minutes",
                    "look at this host's load and disk, and at the backups' target"
                );
            if (time.GetElapsedTime(asked) < ClusterEvery)
                continue;
            await RequireClusterAsync(api, job, cancel);
            asked = time.GetTimestamp();
        }
    }

    /// <summary>A cluster of one or two members can never spare one, and still has to run its jobs.</summary>
    private async Task RequireClusterAsync(ApiClient api, Job job, CancellationToken cancel)
    {
        if (await PauseAsync(api, cancel) is { } pause)
            throw new JobDeferredException($"self-healing is {pause}", "ballast remediation resume");
        if (job.Quorum is { } quorum && await AskAsync(quorum, time, cancel) is { MayFail: 0 } size && size.Healthy < size.Voters)
            throw new JobDeferredException(
                $"only {size.Healthy} of {size.Voters} etcd members answer, so the quorum depends on this host",
                "bring the others back: ballast etcd health"
            );
    }

    /// <summary>A quarantine guards the machines and volumes of another cluster, which no job touches.</summary>
    private async Task<RemediationPause?> PauseAsync(ApiClient api, CancellationToken cancel)
    {
        var pause = (await AskAsync(token => RemediationLog.ReadAsync(api, token), time, cancel)).PauseAt(time.GetUtcNow());
        return Quarantine.Is(pause) ? null : pause;
    }
}
