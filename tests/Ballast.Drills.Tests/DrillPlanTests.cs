using Ballast.Drills.Scenarios;

namespace Ballast.Drills.Tests;

public sealed class DrillPlanTests
{
    [Fact]
    public void The_command_that_repeats_a_later_round_makes_the_same_choices()
    {
        var scenario = Scenario.Named("apiserver-killed");
        var plan = new DrillPlan(Scenario.All, Rounds: 3, Seed: 40, TimeSpan.Zero, Image: null, " --name other");
        var again = plan with { Scenarios = [scenario], Rounds = 1, Seed = 42 };

        Assert.Equal("ballast drill apiserver-killed --seed 42 --name other", plan.RepeatOf(3, scenario));
        Assert.Equal(plan.RandomOf(3, scenario).Next(), again.RandomOf(1, scenario).Next());
        var choices = plan.Sequence.Select(turn => plan.RandomOf(turn.Round, turn.Scenario).Next()).ToList();
        Assert.Distinct(choices);
    }
}
