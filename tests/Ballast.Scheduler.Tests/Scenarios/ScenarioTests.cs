using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.ComponentBase.Flags;
using Ballast.Testing.Api;
using Ballast.Testing.Scenarios;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using NSubstitute;

namespace Ballast.Scheduler.Tests.Scenarios;

/// <summary>The whole scheduler in the scenarios of this folder: undisturbed, then with the answer to each write lost.</summary>
public sealed class ScenarioTests
{
    private static readonly IReadOnlyDictionary<string, JsonNode> Scenarios = ScenarioFiles.Beside<ScenarioTests>();

    public static TheoryData<string> Names => [.. Scenarios.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task The_outcome_is_the_same_whichever_answer_is_lost(string name)
    {
        var writes = await RunAsync(Scenarios[name], lostWrite: 0);
        for (var lost = 1; lost <= writes; lost++)
        {
            TestContext.Current.TestOutputHelper!.WriteLine($"The answer to write {lost} is lost.");
            await RunAsync(Scenarios[name], lost);
        }
    }

    /// <returns>How many writes the scheduler made.</returns>
    private static async Task<int> RunAsync(JsonNode scenario, int lostWrite)
    {
        var (time, writes) = (new FakeTimeProvider(), 0);
        using var api = new InMemoryApiServer(time);
        foreach (var kind in ApiKinds.Optional)
            api.Serve(kind.Resource, kind.Kind, kind.IsNamespaced);
        api.AfterRequest = request =>
        {
            if (
                request.Method != HttpMethod.Get
                && $"{request.Headers.UserAgent}" == "scheduler"
                && Interlocked.Increment(ref writes) == lostWrite
            )
                throw new HttpRequestException("the answer is lost");
        };
        using ApiClient user = api.CreateClient(),
            own = api.CreateClient("scheduler");
        var player = new ScenarioPlayer(user, "default") { Meanwhile = TickAsync };
        await player.PlayAsync(scenario["given"]);
        using var stop = new CancellationTokenSource();
        using var scheduler = new KubeScheduler(
            new(),
            own,
            Substitute.For<IEventRecorder>(),
            new Random(lostWrite),
            time,
            NullLoggerFactory.Instance,
            new FeatureGates(FeatureGates.DeviceTaintRules)
        );
        await scheduler.StartAsync(stop.Token);
        var leading = scheduler.LeadAsync(stop.Token);
        try
        {
            await player.PlayAsync(scenario["steps"]);
            return writes;
        }
        finally
        {
            await stop.CancelAsync();
            await leading;
        }

        Task TickAsync()
        {
            // The clock stops before the queue retries every pod anyway, which would hide a missing queueing hint.
            if (time.GetUtcNow() - time.Start < TimeSpan.FromMinutes(4))
                time.Advance(TimeSpan.FromMilliseconds(100));
            return Task.Delay(5, TestContext.Current.CancellationToken);
        }
    }
}
