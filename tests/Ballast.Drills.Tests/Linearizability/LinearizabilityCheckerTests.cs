using Ballast.Drills.Linearizability;
using static Ballast.Drills.Linearizability.ObjectVerb;

namespace Ballast.Drills.Tests.Linearizability;

/// <summary>Histories that can be, and that cannot.</summary>
public sealed class LinearizabilityCheckerTests
{
    private static readonly ObjectRequest Read = new(Get),
        Remove = new(Delete);

    private readonly List<Operation> _history = [];
    private int _now;

    [Fact]
    public void A_life_with_everything_in_it_can_be()
    {
        Did(Read, new(404));
        Did(new(Create, "a"), new(201, new(5, "u", "a")));
        Did(new(Create, "a"), new(409));
        Did(Read, new(200, new(5, "u", "a")));
        Did(new(Update, "b", Version: 5), new(200, new(7, "u", "b")));
        Did(new(Update, "b", Version: 5), new(409));
        Did(new(Patch, "b"), new(200, new(7, "u", "b"))); // changes nothing, and is not written
        Did(new(Patch, "a"), new(200, new(8, "u", "a")));
        Did(new(Delete, Version: 7), new(409));
        Did(new(Delete, Uid: "other"), new(409));
        Did(new(Delete, Version: 8, Uid: "u"), new(200, Uid: "u"));
        Did(Remove, new(404));
        Did(new(Patch, "a"), new(404));
        Did(new(Create, "a", Finalizer: true), new(201, new(11, "v", "a", Finalizer: true)));
        Did(Remove, new(200, new(12, "v", "a", Finalizer: true, Deleting: true)));
        Did(Remove, new(200, new(12, "v", "a", Finalizer: true, Deleting: true)));
        Did(new(Create, "a"), new(409));
        Did(new(Release), new(200, new(12, "v", "a", Deleting: true)));
        Did(Read, new(404));
        IsExplained();
    }

    [Fact]
    public void What_runs_at_the_same_time_may_come_in_any_order()
    {
        Created(5);
        Did(2, 12, Read, new(200, new(9, "u", "c")));
        Did(3, 11, new(Update, "c", Version: 7), new(200, new(9, "u", "c")));
        Did(4, 10, new(Update, "b", Version: 5), new(200, new(7, "u", "b")));
        IsExplained();
    }

    [Fact]
    public void A_lost_update_is_found()
    {
        Created(5);
        Did(new(Update, "b", Version: 5), new(200, new(6, "u", "b")));
        Did(Read, new(200, new(5, "u", "a")));
        IsViolated(Update, Get);
    }

    [Fact]
    public void A_stale_read_is_found_though_another_write_is_under_way()
    {
        Created(5);
        Did(new(Patch, "b"), new(200, new(6, "u", "b")));
        Lost(new(Patch, "c"));
        Did(Read, new(200, new(6, "u", "b")));
        Did(Read, new(200, new(5, "u", "a")));
        IsViolated(Patch, Get, Get);
    }

    [Fact]
    public void Two_winners_of_one_compare_and_swap_are_found_also_with_the_same_bytes()
    {
        Created(5);
        Did(2, 12, new(Update, "b", Version: 5), new(200, new(6, "u", "b")));
        Did(3, 11, new(Update, "b", Version: 5), new(200, new(6, "u", "b")));
        IsViolated(Update, Update);
    }

    [Fact]
    public void Two_writes_with_one_resourceVersion_are_found()
    {
        Created(5);
        Did(2, 12, new(Patch, "b"), new(200, new(6, "u", "b")));
        Did(3, 11, new(Patch, "c"), new(200, new(6, "u", "c")));
        IsViolated(Patch, Patch);
    }

    [Fact]
    public void A_resourceVersion_that_goes_back_is_found()
    {
        Created(5);
        Did(Remove, new(200, Uid: "u"));
        Did(new(Create, "a"), new(201, new(4, "v", "a")));
        IsViolated(Create, Delete, Create);
    }

    [Fact]
    public void A_deletion_that_was_acknowledged_and_not_done_is_found()
    {
        Created(5);
        Did(Remove, new(200, Uid: "u"));
        Did(Read, new(200, new(5, "u", "a")));
        IsViolated(Delete, Get);
    }

    [Fact]
    public void A_deletion_that_was_answered_from_the_object_before_is_found()
    {
        Did(new(Create, "a", Finalizer: true), new(201, new(5, "u", "a", Finalizer: true)));
        Did(Remove, new(200, new(6, "u", "a", Finalizer: true, Deleting: true)));
        Did(new(Release), new(200, new(6, "u", "a", Deleting: true)));
        Did(new(Create, "a"), new(201, new(8, "v", "a")));
        Did(Remove, new(200, new(6, "u", "a", Finalizer: true, Deleting: true)));
        IsViolated(Create, Delete);
    }

    [Fact]
    public void A_deleted_object_that_returns_is_found_though_another_create_is_under_way()
    {
        Created(5);
        Lost(new(Create, "a"));
        Did(Remove, new(200, Uid: "u"));
        Did(Read, new(404));
        Did(Read, new(200, new(9, "u", "a")));
        IsViolated(Create, Delete, Get);
    }

    [Fact]
    public void A_create_that_is_made_twice_is_found()
    {
        Lost(new(Create, "a"));
        Did(Read, new(200, new(5, "u", "a")));
        Did(Remove, new(200, Uid: "u"));
        Did(Read, new(200, new(7, "v", "a")));
        IsViolated(Create, Delete, Get);
    }

    [Fact]
    public void A_write_without_an_answer_may_land_late()
    {
        Lost(new(Create, "a"));
        Did(Read, new(404));
        Did(new(Create, "b"), new(201, new(5, "u", "b")));
        Did(Remove, new(200, Uid: "u"));
        Did(Read, new(404));
        Did(Read, new(200, new(8, "v", "a")));
        Lost(new(Update, "c", Version: 8));
        Did(Read, new(200, new(8, "v", "a")));
        Lost(Remove);
        Did(Read, new(200, new(10, "v", "c")));
        Did(Read, new(404));
        IsExplained();
    }

    [Fact]
    public void A_write_without_an_answer_may_never_land()
    {
        Created(5);
        Lost(new(Update, "b", Version: 5));
        Lost(Remove);
        Did(new(Update, "c", Version: 5), new(200, new(6, "u", "c")));
        Did(Read, new(200, new(6, "u", "c")));
        IsExplained();
    }

    [Fact]
    public void An_update_without_an_answer_lands_on_the_version_it_names_alone()
    {
        Created(5);
        Lost(new(Update, "b", Version: 5));
        Did(new(Patch, "c"), new(200, new(6, "u", "c")));
        Did(Read, new(200, new(8, "u", "b")));
        IsViolated(Update, Patch, Get);
    }

    [Fact]
    public void A_write_that_was_refused_does_not_land()
    {
        Created(5);
        Did(new(Patch, "b"), new(503));
        Did(Read, new(200, new(6, "u", "b")));
        IsViolated(Create, Get);
    }

    [Fact]
    public void The_window_is_a_small_part_of_a_long_history()
    {
        Created(1);
        for (var version = 1; version < 300; version++)
        {
            Did(new(Update, $"{version}", Version: version), new(200, new(version + 1, "u", $"{version}")));
            var seen = version == 200 ? 199 : version;
            Did(Read, new(200, new(seen + 1, "u", $"{seen}")));
        }
        IsViolated(Update, Get);
        Assert.Contains("if at 200", Check()!.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Many_writes_without_an_answer_do_not_end_the_search()
    {
        Created(5);
        for (var i = 0; i < 30; i++)
            Lost(new(Patch, $"{i}"));
        for (var version = 6; version < 100; version++)
            Did(new(Patch, $"{version}"), new(200, new(version, "u", $"{version}")));
        Did(Read, new(200, new(100, "u", "7")));
        IsExplained();
    }

    [Fact]
    public void A_search_that_is_given_up_is_a_violation()
    {
        Created(5);
        for (var i = 0; i < 30; i++)
            Lost(new(Patch, $"{i}"));
        Did(Read, new(200, new(6, "u", "none of them")));
        var violation = LinearizabilityChecker.Check(_history, maxSteps: 9999);
        Assert.EndsWith("given up after 9999 steps", violation!.Reason, StringComparison.Ordinal);
    }

    private void Created(long version) => Did(new(Create, "a"), new(201, new(version, "u", "a")));

    private void Did(ObjectRequest request, Answer? answer)
    {
        _now += 100;
        Did(0, 1, request, answer);
    }

    /// <summary>One of several at the same time, which count from the last that was alone.</summary>
    private void Did(int start, int end, ObjectRequest request, Answer? answer) =>
        _history.Add(new("c", "s", request, answer, TimeSpan.FromSeconds(_now + start), TimeSpan.FromSeconds(_now + end)));

    private void Lost(ObjectRequest request) => Did(request, null);

    private Violation? Check() => LinearizabilityChecker.Check(_history);

    private void IsExplained() => Assert.Null(Check()?.ToString());

    private void IsViolated(params ObjectVerb[] window) => Assert.Equal(window, Check()!.Window.Select(o => o.Request.Verb));
}
