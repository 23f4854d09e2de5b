using Ballast.Client;

namespace Ballast.Drills.Recordings;

/// <summary>What a client of the workload asks for.</summary>
internal enum Traffic
{
    Writes,
    Reads,
    Mixed,
    Connections,
    Scheduler,
    Controllers,
    Application,
    Ingress,
}

/// <summary>One request. A client has one of each kind under way at most. The failure is null if it was served.</summary>
internal sealed record Attempt(string Client, Traffic Kind, double Start, double End, string? Failure)
{
    public bool IsApi => Kind <= Traffic.Connections;

    public double Duration => End - Start;

    /// <summary>Upstream's objective for API calls is one second.</summary>
    public bool IsSlow => Failure is null && Duration > 1;

    public override string ToString() =>
        $"{Start, 8:0.00} s  {Client} ({Kind.ToString().ToLowerInvariant()}): after {Duration:0.00} s, {Failure ?? "served"}";
}

internal sealed record AcknowledgedWrite(string Client, double At, string Name, long Version)
{
    public override string ToString() => $"{At, 8:0.00} s  {Client} wrote {Name} at resourceVersion {Version}";
}

/// <summary>What a watcher received: an event, or without a type the list that it watches from.</summary>
internal sealed record Sighting(string Watcher, double At, WatchEventType? Type, string Name, long Version)
{
    /// <summary>Begins the name of a watcher in a pod.</summary>
    public const string InPod = "pod-watcher-";

    public bool IsInPod => Watcher.StartsWith(InPod, StringComparison.Ordinal);

    /// <summary>The resourceVersions of a list's items; null for an event.</summary>
    public IReadOnlySet<long>? Items { get; init; }

    public bool IsChange => Type is not (null or WatchEventType.Bookmark);

    public override string ToString() =>
        $"{At, 8:0.00} s  {Watcher} got {$"{Type?.ToString() ?? "a list"} {Name}".TrimEnd()} at resourceVersion {Version}";
}

/// <summary>Something that must be unique, such as a UID, and what it was seen to belong to.</summary>
internal sealed record IdentityUse(string Identity, string Owner, string Observer, double At)
{
    public override string ToString() => $"{At, 8:0.00} s  {Observer} saw it belong to {Owner}";
}

/// <summary>A part of the cluster is in this state from now on.</summary>
internal sealed record StateChange(string Group, string Part, double At, string State, Tone Tone)
{
    public const string Leaders = "Leaders";
    public const string Members = "etcd members";
    public const string Balancers = "Load balancers";
    public const string Endpoint = "Virtual address";
    public const string Backends = "API servers, as the load balancer sees them";
    public const string Nodes = "Nodes";
    public const string Taints = "Taints that evict";

    public override string ToString() => $"{At, 8:0.00} s  {Group}: {Part}: {(State.Length > 0 ? State : "none")}";
}

internal sealed record Period(double From, double To);

/// <summary>How a state is to be read.</summary>
public enum Tone
{
    Good,

    /// <summary>Good, and in charge: a leader, or the holder of the endpoint.</summary>
    Leading,
    Degraded,
    Bad,
}

/// <summary>What the drill did or saw, and how many seconds after the scenario began.</summary>
public sealed record Note(double At, string Text);
