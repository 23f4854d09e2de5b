using Ballast.Drills.Recordings;
using Ballast.Drills.Workloads;
using Ballast.Testing;

namespace Ballast.Drills.Tests.Workloads;

public sealed class LoopsTests
{
    [Fact]
    public async Task A_client_with_two_broken_connections_does_not_pause_before_it_is_served()
    {
        var (seen, broken) = (new Recording(TimeProvider.System), 2);
        await using var loops = new Loops(seen, TimeProvider.System);

        loops.Request("client", Traffic.Writes, pause: 3600, _ => broken-- > 0 ? throw new IOException("reset") : Task.CompletedTask);

        await Eventually.TrueAsync(() => Task.FromResult(loops.UnservedSince(0) is null), "an answer");
        Assert.Equal(["reset", "reset", null], seen.Attempts.Select(attempt => attempt.Failure));
    }
}
