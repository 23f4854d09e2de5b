using System.Text.Json.Serialization;

namespace Ballast.Apply.Plans;

/// <summary>In rising order.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<EffectKind>))]
public enum EffectKind
{
    None,
    Restart,
    Drain,
    Outage,
}

/// <summary>What a step does to things that run.</summary>
public sealed record StepEffect
{
    public static StepEffect None { get; } = new();

    internal static StepEffect OfWholeHost { get; } = Restarting("all components");

    /// <summary>The worst of it.</summary>
    public EffectKind Kind =>
        Outages.Count > 0 ? EffectKind.Outage
        : Drains ? EffectKind.Drain
        : Restarts.Count > 0 ? EffectKind.Restart
        : EffectKind.None;

    /// <summary>Components of the step's host. For a step of the whole cluster, those of every host.</summary>
    public IReadOnlyList<string> Restarts { get; init; } = [];

    public bool Drains { get; init; }

    /// <summary>What will be down, a sentence each.</summary>
    public IReadOnlyList<string> Outages { get; init; } = [];

    internal static StepEffect Restarting(params IEnumerable<string> components) => new() { Restarts = [.. components.Distinct()] };

    /// <summary>Like <c>drains the node; restarts kube-proxy, kubelet</c>; empty for none.</summary>
    public override string ToString()
    {
        List<string> parts = [];
        if (Drains)
            parts.Add("drains the node");
        if (Restarts.Count > 0)
            parts.Add($"restarts {string.Join(", ", Restarts)}");
        return string.Join("; ", parts);
    }
}
