using Ballast.Admin;
using Ballast.Laboratory.Faults;

namespace Ballast.Laboratory.Tests.Faults;

/// <summary>What is wrong on purpose in a cluster, and the rules that follow.</summary>
public sealed class HostFaultsTests
{
    [Fact]
    public void A_host_that_is_cut_off_neither_hears_nor_is_heard()
    {
        var faults = HostFaults.None.Partition("one", []);
        Assert.Equal(["iifname \"one\" drop", "oifname \"one\" drop"], Drops(faults));
        Assert.Equal("one is cut off", faults.All.Single().ToString());
    }

    [Fact]
    public void It_cannot_be_cut_off_from_itself() =>
        Assert.Equal(2, Assert.Throws<ClusterException>(() => HostFaults.None.Partition("one", ["two", "one"])).ExitCode);

    [Fact]
    public void It_can_be_cut_off_from_one_host_after_the_other()
    {
        var faults = HostFaults.None.Partition("one", ["two"]).Partition("one", ["three", "two"]);
        Assert.Equal(
            [
                "iifname \"one\" oifname \"two\" drop",
                "oifname \"one\" iifname \"two\" drop",
                "iifname \"one\" oifname \"three\" drop",
                "oifname \"one\" iifname \"three\" drop",
            ],
            Drops(faults)
        );
        Assert.Equal("one is cut off from two, three", faults.All.Single().ToString());
    }

    [Fact]
    public void A_slow_link_loses_packets_both_ways()
    {
        var faults = HostFaults.None.Slow("one", TimeSpan.FromMilliseconds(50), 5);
        Assert.Equal(["iifname \"one\" numgen random mod 1000 < 5 drop", "oifname \"one\" numgen random mod 1000 < 5 drop"], Drops(faults));
        Assert.Equal("one gets packets 50 ms late, loses 0.5% of its packets", faults.All.Single().ToString());
    }

    [Fact]
    public void A_slow_disk_is_told_of_and_healed()
    {
        var faults = HostFaults.None.Slow("one", TimeSpan.Zero, 0, TimeSpan.FromMilliseconds(50));
        Assert.Empty(Drops(faults));
        Assert.Equal("one waits 50 ms for each write to its disk", faults.All.Single().ToString());
        Assert.Empty(faults.Heal("one").All);
    }

    [Fact]
    public void Healing_a_host_mends_what_others_have_against_it_and_nothing_else()
    {
        var faults = HostFaults
            .None.Partition("one", [])
            .Partition("two", ["one"])
            .Partition("three", ["one", "two"])
            .Slow("four", TimeSpan.Zero, 10);
        Assert.Equal(["three is cut off from two", "four loses 1% of its packets"], faults.Heal("one").All.Select(f => f.ToString()));
    }

    private static IEnumerable<string> Drops(HostFaults faults) =>
        faults.Rules().Split('\n').Select(l => l.Trim()).Where(l => l.EndsWith("drop", StringComparison.Ordinal));
}
