using Ballast.ComponentBase.Waiting;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Networking;

/// <summary>Models of <c>TcpProbe</c> and <c>HostProbe</c>, which ask a real kernel.</summary>
internal static class Probes
{
    public static Task<bool> AcceptsAsync(Process from, Host to, string service, CancellationToken cancel) =>
        KnockAsync(from, to, service, interval: 0.2, attempts: 3, listener => listener is not null, cancel);

    /// <summary>A refusal counts too.</summary>
    public static Task<bool> ReachesAsync(Process from, Host to, TimeSpan timeout, CancellationToken cancel) =>
        KnockAsync(from, to, "kubelet", interval: 0.5, (int)Math.Ceiling(timeout.TotalSeconds / 0.5), _ => true, cancel);

    public static async Task<bool> IsIgnoredAsync(Process from, Host to, string service, TimeSpan timeout)
    {
        var (network, closed, isAccepted, isClosed) = (from.World.Network, new TaskCompletionSource(), false, false);
        var over = closed.Task.EndsWithinAsync(timeout, from);
        network.Connect(from.Host, to, service, Accepted, () => !over.IsCompleted);
        await over;
        return isAccepted && !isClosed;

        void Accepted(Process? listener)
        {
            isAccepted = listener is not null;
            network.Send(from.Host, to, () => listener?.Do(() => network.Send(to, from.Host, Closed)));
        }

        void Closed()
        {
            isClosed = true;
            from.Do(closed.SetResult);
        }
    }

    private static async Task<bool> KnockAsync(
        Process from,
        Host to,
        string service,
        double interval,
        int attempts,
        Func<Process?, bool> counts,
        CancellationToken cancel
    )
    {
        var (isAnswered, isOver) = (false, false);
        try
        {
            for (var attempt = 0; attempt < attempts && !isAnswered; attempt++)
            {
                from.World.Network.Connect(
                    from.Host,
                    to,
                    service,
                    listener => isAnswered |= counts(listener),
                    () => !isOver && !from.HasEnded
                );
                await from.DelayAsync(interval, cancel);
            }
            return isAnswered;
        }
        finally
        {
            isOver = true;
        }
    }
}
