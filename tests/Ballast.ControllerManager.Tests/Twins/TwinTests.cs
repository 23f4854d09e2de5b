using System.Diagnostics;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;
using Ballast.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.ControllerManager.Tests.Twins;

/// <summary>
/// Our controllers and upstream's each get an API server, and the same generated histories. Whenever both have come to rest, their
/// objects and events must be the same. Many histories run at once, in a namespace each, since most of the time is waiting.
/// </summary>
[Trait("Category", "Long")]
public sealed class TwinTests
{
    private const int Histories = 15;
    private const int Steps = 24;

    /// <summary>Upstream's Job controller collects changes for a second.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(1.3);

    /// <summary>How long a difference may be one of speed.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(8);

    private static readonly string[] Controllers =
    [
        .. "serviceaccount garbagecollector deployment replicaset statefulset daemonset".Split(),
        .. "job cronjob disruption endpoint endpointslice".Split(),
    ];

    [Fact]
    public async Task Both_controller_managers_make_the_same_of_the_same_histories()
    {
        var program = UpstreamControllers.Program();
        var random = new Random(Seed.OfThisRun());
        var histories = Enumerable.Range(0, Histories).Select(i => new History(i, new Random(random.Next()))).ToList();
        var version = KubernetesVersion.Find(36)!;
        await using var ours = await Twin.StartAsync(version);
        await using var theirs = await Twin.StartAsync(version);
        using var stop = new CancellationTokenSource();
        var gates = FeatureGates.DefaultsOf(version);
        var context = new ComponentContext(NullLoggerFactory.Instance, TimeProvider.System);
        var set = new ControllerSet(KnownControllers.Select(Controllers, gates), new() { Gates = gates }, ours.Kubeconfig, context)
        {
            IsScraped = false,
        };
        var accepted = await AcceptedDifferences.OfAsync(program);
        var running = set.RunAsync(stop.Token);
        await using var upstream = new UpstreamControllers(theirs.Kubeconfig, Controllers);
        try
        {
            await Task.WhenAll(ours.PrepareAsync(histories), theirs.PrepareAsync(histories));
            var failures = await PlayAsync(histories, ours, theirs, accepted);
            Assert.True(failures.Count == 0, string.Join("\n\n", failures));
        }
        finally
        {
            await stop.CancelAsync();
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    /// <returns>For each history that went apart, its steps and the differences. It ends there.</returns>
    private static async Task<List<string>> PlayAsync(List<History> histories, Twin ours, Twin theirs, AcceptedDifferences accepted)
    {
        var failures = new List<string>();
        for (var step = 0; step < Steps && histories.Count > 0; step++)
        {
            var moves = histories.Select(h => h.Next()).ToList();
            await Task.WhenAll(moves.SelectMany(move => new[] { move(ours), move(theirs) }));
            foreach (var (history, lines) in await SettleAsync(histories, ours, theirs, accepted))
            {
                if (!AcceptedDifferences.EndAHistory(lines, theirs.Objects[history.Namespace]))
                    failures.Add($"{history}\n{string.Join('\n', lines)}");
                histories.Remove(history);
            }
        }
        return failures;
    }

    private static async Task<Dictionary<History, List<string>>> SettleAsync(
        List<History> histories,
        Twin ours,
        Twin theirs,
        AcceptedDifferences accepted
    )
    {
        for (var waited = Stopwatch.StartNew(); ; )
        {
            await Task.WhenAll(ours.RestAsync(Rest), theirs.RestAsync(Rest));
            var differences = histories
                .Select(h => (History: h, Lines: Portrait.Compare(ours.Objects[h.Namespace], theirs.Objects[h.Namespace], accepted)))
                .Where(d => d.Lines.Count > 0)
                .ToDictionary(d => d.History, d => d.Lines);
            if (differences.Count == 0 || (waited.Elapsed > Settling && ours.IsAsBefore && theirs.IsAsBefore))
                return differences;
        }
    }
}
