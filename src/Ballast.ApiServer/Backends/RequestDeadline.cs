namespace Ballast.ApiServer.Backends;

/// <summary>When the current request ends. Its token cannot tell that to a webhook.</summary>
internal static class RequestDeadline
{
    private static readonly AsyncLocal<DateTimeOffset?> Current = new();

    /// <summary>Holds until the calling asynchronous method returns.</summary>
    public static void Set(DateTimeOffset end) => Current.Value = end;

    /// <summary>Whole seconds, rounded up, of <paramref name="timeout"/> or of the time that is left.</summary>
    public static double SecondsWithin(TimeSpan timeout, TimeProvider time) =>
        Math.Ceiling((Current.Value - time.GetUtcNow() is { Ticks: > 0 } left && left < timeout ? left : timeout).TotalSeconds);
}
