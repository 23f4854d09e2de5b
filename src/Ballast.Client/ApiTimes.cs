namespace Ballast.Client;

/// <summary>Sums with a time from an object. That may be in the year 1 or 9999, where .NET's own arithmetic throws.</summary>
public static class ApiTimes
{
    public static DateTime Plus(this DateTime time, TimeSpan span) =>
        new((long)Int128.Clamp((Int128)time.Ticks + span.Ticks, 0, DateTime.MaxValue.Ticks), time.Kind);

    /// <summary>68 years count as for ever.</summary>
    public static DateTime PlusSeconds(this DateTime time, long seconds) => time.Plus(TimeSpan.FromSeconds(int.CreateSaturating(seconds)));
}
