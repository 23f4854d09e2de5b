using Ballast.Drills.Recordings;
using Ballast.Drills.Reports;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Drills.Tests.Reports;

public sealed class LaneTests
{
    private readonly Recording _seen = new(new FakeTimeProvider());

    [Fact]
    public void Slow_and_failed_requests_are_drawn_over_the_time_in_which_a_client_ran()
    {
        _seen.Attempts.Enqueue(new("writer", Traffic.Writes, 1, 1.1, null));
        _seen.Attempts.Enqueue(new("writer", Traffic.Writes, 2.004, 4, "reset"));
        _seen.Attempts.Enqueue(new("writer", Traffic.Writes, 5, 7.5, null));

        Assert.Equal(
            [new(1, 10, "", Tone.Good), new(5, 7.5, "2.5 s until served", Tone.Degraded), new(2, 4, "failed: reset", Tone.Bad)],
            Assert.Single(Lane.Of(_seen, 10)).Stretches
        );
    }

    [Fact]
    public void A_state_lasts_until_the_next_one_or_the_end()
    {
        _seen.States.Enqueue(new(StateChange.Leaders, "kube-scheduler", 0, "one", Tone.Leading));
        _seen.States.Enqueue(new(StateChange.Leaders, "kube-scheduler", 3, "nobody", Tone.Bad));
        _seen.States.Enqueue(new(StateChange.Leaders, "kube-scheduler", 4, "two", Tone.Leading));

        Assert.Equal(
            [new(0, 3, "one", Tone.Leading), new(3, 4, "nobody", Tone.Bad), new(4, 10, "two", Tone.Leading)],
            Assert.Single(Lane.Of(_seen, 10)).Stretches
        );
    }

    [Fact]
    public void Lanes_follow_the_path_of_a_request_and_leave_out_nodes_that_did_not_change()
    {
        _seen.States.Enqueue(new(StateChange.Nodes, "steady", 0, "Ready", Tone.Good));
        _seen.States.Enqueue(new(StateChange.Nodes, "lost", 0, "Ready", Tone.Good));
        _seen.States.Enqueue(new(StateChange.Members, "member-2", 0, "leader", Tone.Leading));
        _seen.States.Enqueue(new(StateChange.Members, "member-1", 0, "follower", Tone.Good));
        _seen.States.Enqueue(new(StateChange.Balancers, "front", 0, "active", Tone.Leading));
        _seen.States.Enqueue(new(StateChange.Nodes, "lost", 5, "NotReady", Tone.Bad));
        _seen.Attempts.Enqueue(new("reader", Traffic.Reads, 0, 1, null));
        _seen.Attempts.Enqueue(new("writer", Traffic.Writes, 0, 1, null));

        Assert.Equal(["writer", "reader", "front", "member-1", "member-2", "lost"], Lane.Of(_seen, 10).Select(lane => lane.Name));
    }
}
