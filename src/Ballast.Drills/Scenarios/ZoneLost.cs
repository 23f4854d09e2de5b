using Ballast.Drills.Checks;
using Ballast.Drills.Recordings;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class ZoneLost()
    : Scenario("zone-lost", "Every host of a zone loses power. The other zones keep the API up, and take over the application's pods.")
{
    /// <summary>The controller manager may have been there too.</summary>
    private static readonly Limit Replaced = PodsReplaced.AtMost(20);

    internal override IReadOnlyList<Limit> Limits =>
        [
            Replaced,
            Measure.ApplicationErrors.AtMost(1),
            OnlyWritesInFlightFail,
            Measure.ApiStall.AtMost(8),
            Measure.WatchGap.AtMost(8),
            Measure.Recovery.AtMost(60),
        ];

    internal override async Task PlayAsync(Stage stage)
    {
        var target = stage.Target;
        var running = await stage.ApplicationHostsAsync();
        var zones = target
            .Layout.Hosts.GroupBy(h => h.Zone, h => h.Name)
            .Where(zone => zone.Intersect(running).Count() == 1 && target.ControlPlanes.Except(zone).Any())
            .Where(zone => zone.Intersect(target.Members).Count() * 2 < target.Members.Count)
            .ToList();
        Stage.Require(zones.Count > 0, "it needs hosts in three zones");
        await stage.RequireDeadNodeEvictionAsync();

        string[] lost = [.. zones[stage.Random.Next(zones.Count)]];
        await stage.PowerOffAsync(lost);
        await stage.ExpectAsync(Replaced, cancel => target.Application!.RunsWithoutAsync(lost, cancel));
        // Two workers must confirm a death. Where only one is left, the control plane is marked after the grace period.
        await stage.UntilAsync("no node of the zone is ready", _ =>
            Task.FromResult(!stage.Parts(StateChange.Nodes, Tone.Good).Intersect(lost).Any())
        );
        // Monitoring needs a scrape and an evaluation to see that.
        await stage.PauseAsync(Math.Max(10, stage.HoldLeft(seconds: 1)));
    }
}
