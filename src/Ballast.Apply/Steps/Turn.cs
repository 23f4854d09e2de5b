using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;

namespace Ballast.Apply.Steps;

/// <summary>
/// A step that restarts components of one host, as a control plane sees it: note what is wrong already, let the host act, and watch it.
/// A host that is hurt ends the run.
/// </summary>
internal sealed class Turn(StepContext run)
{
    private readonly string _host = run.Step.Host;
    private readonly TurnOptions _options = run.Options.TurnFor(run.AddOns?.File) with { Drains = run.Step.Effect.Drains };

    /// <summary>For work that only goes forward, such as a part of a new endpoint.</summary>
    public static Work Of(Work work) => (run, cancel) => new Turn(run).WatchAroundAsync(work, cancel);

    /// <summary>For a change that the host journals, and rolls back if it hurts.</summary>
    public static Work OfChange(SurveyedHost host, Remedy remedy) => (run, cancel) => new Turn(run).ChangeAsync(host, remedy, cancel);

    private async Task WatchAroundAsync(Work work, CancellationToken cancel)
    {
        var before = await BeginAsync(cancel);
        await work(run, cancel);
        if (await FindHarmAsync(before, cancel) is { } harm)
            throw new ClusterException(harm);
    }

    private async Task ChangeAsync(SurveyedHost host, Remedy remedy, CancellationToken cancel)
    {
        var interrupted = host.Facts!.Unconfirmed;
        var isWatched = run.Step.Effect.Restarts.Count > 0 || interrupted is not null;
        // What the interrupted part has done to the node must not pass for an old fault.
        var before = isWatched ? await BeginAsync(cancel) : null;
        before = interrupted?.Baseline ?? before;
        await run.Driver.ChangeAsync(_host, remedy, _options, before, cancel);
        if (before is not null && await FindHarmAsync(before, cancel) is { } harm)
            throw new ClusterException($"{harm}; {await UndoAsync(cancel)}");
        await run.Driver.ConfirmAsync(_host, remedy, cancel);
    }

    private async Task<TurnBaseline> BeginAsync(CancellationToken cancel)
    {
        var request = new BeginTurn(_host, _options, IsCanary: run.Step.CanarySeconds > 0, run.Step.Effect.Restarts.Contains("kubelet"));
        var asked = run.Agents.ControlPlane.AskAsync(request, cancel);
        if (_options is { Drains: true, Checks.Count: > 0 })
            await run.Progress.RunAsync(_host, "Wait for the health checks", () => asked);
        return await asked;
    }

    private async Task<string?> FindHarmAsync(TurnBaseline before, CancellationToken cancel)
    {
        var seconds = run.Step.CanarySeconds;
        var harm = "";
        var request = new WatchTurn(_host, _options, before, TimeSpan.FromSeconds(seconds));
        try
        {
            if (seconds > 0 || _options.Checks.Count > 0)
                await run.Progress.RunAsync(_host, seconds > 0 ? $"Watch it for {seconds} s" : "Wait for the health checks", AskAsync);
            else
                await AskAsync();
            return null;
        }
        catch (ClusterException) when (harm.Length > 0)
        {
            return harm;
        }

        // It throws so that the line of the watch shows as failed.
        async Task AskAsync()
        {
            harm = await run.Agents.ControlPlane.AskAsync(request, cancel);
            if (harm.Length > 0)
                throw new ClusterException(harm);
        }
    }

    /// <returns>How the host is now.</returns>
    private async Task<string> UndoAsync(CancellationToken cancel)
    {
        var state = "";
        try
        {
            await run.Progress.RunAsync(_host, "Roll back", async () => state = await run.Agents[_host].AskAsync(new UndoChange(), cancel));
            return state;
        }
        catch (Exception failed) when (failed is ClusterException or IOException)
        {
            return $"it could not be rolled back: {failed.Message}";
        }
    }
}
