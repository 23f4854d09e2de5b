using Ballast.Bench.Load.LiveNodes;

namespace Ballast.Bench.Load.Tests;

public sealed class TimingsTests
{
    [Fact]
    public void An_operation_counts_in_every_phase_until_it_has_ended()
    {
        var timings = new Timings();
        timings.Begin("stalled");
        Assert.NotNull(timings.Take().Seconds);
        Assert.NotNull(timings.Take().Seconds);

        timings.End("stalled");
        Assert.NotNull(timings.Take().Seconds);
        Assert.Null(timings.Take().Seconds);
    }
}
