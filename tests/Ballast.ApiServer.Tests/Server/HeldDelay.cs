using Microsoft.Extensions.Time.Testing;

namespace Ballast.ApiServer.Tests.Server;

/// <summary>The real clock, but the shutdown delay lasts until the test ends it. Its end would close every stream anyway.</summary>
internal sealed class HeldDelay : TimeProvider
{
    /// <summary>No other timer has it.</summary>
    public static readonly TimeSpan Length = TimeSpan.FromMilliseconds(6007);

    private readonly FakeTimeProvider _held = new();

    public void End() => _held.Advance(Length);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        (dueTime == Length ? _held : System).CreateTimer(callback, state, dueTime, period);
}
