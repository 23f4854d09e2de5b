using System.Globalization;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Machines;

/// <summary>
/// Keeps a second <c>apply</c> from acting on facts that the first is about to change. There may be no API yet, so it is a lease on each
/// control plane, timed by that machine's uptime. They are taken in the order of their addresses, so of two runs one gets them all.
/// </summary>
internal sealed class ApplyLock(TimeProvider time) : IAsyncDisposable
{
    private const int LeaseSeconds = 30;

    /// <summary>Prints the lease if it is another's.</summary>
    private static string Take => EmbeddedScript.Read(typeof(ApplyLock), "take-lock.sh");

    private static readonly TimeSpan RenewEvery = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private readonly List<Task> _renewals = [];
    private readonly CancellationTokenSource _over = new();
    private readonly CancellationTokenSource _lost = new();

    /// <summary>Fires if a lease has run out and another run has taken it.</summary>
    public CancellationToken Lost => _lost.Token;

    public string? TakenBy { get; private set; }

    internal string File { get; init; } = $"{Machine.Scratch}.lock";

    internal string Identity { get; init; } = ChangeHolder.Self("ballast apply").Identity;

    /// <param name="machine">A control plane.</param>
    /// <param name="warn">Is told of a wait.</param>
    /// <param name="cancel">Cancels the wait.</param>
    /// <exception cref="ClusterException">Another run has it, and is alive.</exception>
    public async Task TakeAsync(IHost machine, Action<string> warn, CancellationToken cancel)
    {
        string? first = null;
        for (var dead = ""; await TryAsync(machine, dead, LeaseSeconds, cancel) is { } lease; )
        {
            var runs = ChangeHolder.Parse(HolderOf(lease))?.Runs;
            if (runs == false)
            {
                dead = HolderOf(lease);
                continue;
            }
            if (runs == true || (first is not null && first != lease))
                throw new ClusterException($"{Called(lease)} is changing this cluster") { Hint = "wait until it has finished" };
            if (first is null)
                warn($"{Called(lease)} holds the lock on {machine.Name}: checking whether it is still alive, for up to {LeaseSeconds} s");
            first = lease;
            await Task.Delay(LookEvery, time, cancel);
        }
        _renewals.Add(KeepAsync(machine));
    }

    public async ValueTask DisposeAsync()
    {
        await _over.CancelAsync();
        await Task.WhenAll(_renewals);
        _over.Dispose();
        _lost.Dispose();
    }

    /// <summary>Renews the lease, and ends it when the run is over.</summary>
    private async Task KeepAsync(IHost machine)
    {
        for (var isOver = false; !isOver; )
        {
            await Task.Delay(RenewEvery, time, _over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            isOver = _over.IsCancellationRequested;
            try
            {
                if (await TryAsync(machine, "", isOver ? 0 : LeaseSeconds, CancellationToken.None) is { } lease)
                {
                    TakenBy = Called(lease);
                    await _lost.CancelAsync();
                    return;
                }
            }
            catch (Exception unavailable) when (unavailable is IOException or ClusterException)
            {
                // The host is away. Its lease runs out by itself, and the other control planes still have theirs.
            }
        }
    }

    /// <returns>Null if it is ours now.</returns>
    private async Task<string?> TryAsync(IHost machine, string dead, int seconds, CancellationToken cancel) =>
        await machine.ShellAsync(Take, [File, Identity, dead, seconds.ToString(CultureInfo.InvariantCulture)], cancel) is [_, ..] lease
            ? lease
            : null;

    private static string HolderOf(string lease) => lease.Split(' ', 2)[^1];

    private static string Called(string lease) => ChangeHolder.Parse(HolderOf(lease))?.ToString() ?? HolderOf(lease);
}
