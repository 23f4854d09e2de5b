namespace Ballast.ComponentBase.Health;

/// <summary>
/// <c>GET /readyz?heartbeat=1800ms</c>: an answer that stays open, and gets one byte in each period for as long as the API server is
/// ready. Other servers ignore the parameter, and answer as usual.
/// </summary>
public static class HeartbeatApi
{
    public const string Parameter = "heartbeat";
    public const string MediaType = "text/x-ballast-heartbeats";

    /// <summary>The checks have passed within 250 ms.</summary>
    public const byte Prompt = (byte)'+';

    /// <summary>They have passed, but taken longer.</summary>
    public const byte Slow = (byte)'.';
}
