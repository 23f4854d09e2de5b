using Ballast.ComponentBase.Linux;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ComponentBase.Tests.Linux;

public sealed class TieredCompilationTests
{
    [Fact]
    public async Task Only_the_compilers_thread_gives_way_and_only_for_a_while()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "only root may lower a nice value again");
        var (time, usual) = (new FakeTimeProvider(), OwnNice());
        var seen = new TaskCompletionSource<(int During, int Main, int After)>();
        // The runtime's own comes and goes.
        new Thread(() =>
        {
            var giving = TieredCompilation.GiveWayAsync(TimeSpan.FromMinutes(1), time, CancellationToken.None);
            var (during, main) = (OwnNice(), Libc.GetPriority(which: 0, Environment.ProcessId));
            time.Advance(TimeSpan.FromMinutes(1));
            SpinWait.SpinUntil(() => giving.IsCompleted, TimeSpan.FromSeconds(30));
            seen.SetResult((during, main, OwnNice()));
        })
        {
            Name = ".NET Tiered Compilation Worker",
        }.Start();

        Assert.Equal((Math.Min(usual + 10, 19), usual, usual), await seen.Task);
    }

    private static int OwnNice() => Libc.GetPriority(which: 0, thread: 0);
}
