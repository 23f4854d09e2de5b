using Ballast.ComponentBase.Serving;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ComponentBase.Tests.Serving;

public sealed class LargeBlockPoolTests
{
    [Fact]
    public void Blocks_are_kept_for_bursts_that_recur_and_given_up_when_those_end()
    {
        var time = new FakeTimeProvider();
        using var pool = new LargeBlockPool(time);

        Assert.Equal([1000, 1000, 300, 0], ((int[])[1000, 1000, 300, 0]).Select(KeptAfterBurst).ToList());

        int KeptAfterBurst(int blocks)
        {
            foreach (var block in Enumerable.Range(0, blocks).Select(_ => pool.Rent()).ToList())
                block.Dispose();
            time.Advance(LargeBlockPool.IdleTime);
            return pool.FreeCount;
        }
    }
}
