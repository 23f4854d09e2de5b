using System.Diagnostics;
using System.Net;
using Ballast.Admin.Hosts;
using Ballast.Testing;

namespace Ballast.Integration.Tests.Clusters;

/// <summary>For how long a fault keeps new connections from an address that moves.</summary>
internal static class ConnectionGap
{
    /// <summary>Tries ten new connections a second, until one is accepted five seconds or more after the fault.</summary>
    public static async Task<TimeSpan> LongestAsync(IPEndPoint server, Task<ShellResult> fault)
    {
        var (clock, attempts) = (Stopwatch.StartNew(), new List<Task<TimeSpan?>>());
        for (var left = 50; left > 0 || IsStillAway(); left -= fault.IsCompleted ? 1 : 0)
        {
            attempts.Add(TryAsync());
            await Task.Delay(100);
        }
        (await fault).MustSucceed();
        TimeSpan[] accepted = [TimeSpan.Zero, .. (await Task.WhenAll(attempts)).OfType<TimeSpan>().Order(), clock.Elapsed];
        return accepted.Zip(accepted[1..], (one, next) => next - one).Max();

        bool IsStillAway() =>
            clock.Elapsed < Patience.Seconds(10) && !attempts.TakeLast(5).Any(last => last is { IsCompleted: true, Result: not null });

        async Task<TimeSpan?> TryAsync() =>
            await ListeningPort.AnswersAsync(server.Address, server.Port, CancellationToken.None) ? clock.Elapsed : null;
    }
}
