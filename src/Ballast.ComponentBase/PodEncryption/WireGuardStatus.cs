namespace Ballast.ComponentBase.PodEncryption;

/// <summary>The stage that a node follows, as <c>STAGE</c> or <c>STAGE: PROBLEM</c>.</summary>
/// <param name="Problem">Null once it has reached that stage.</param>
public sealed record WireGuardStatus(WireGuardStage Stage, string? Problem = null)
{
    /// <summary>Begins the problem of a node that is ready itself. The names of the other nodes follow.</summary>
    public const string NoHandshake = "no handshake with";

    /// <summary>Null for a node that has nothing to say.</summary>
    public string? Annotation =>
        Problem is not null ? $"{Stage}: {Problem}"
        : Stage == WireGuardStage.Off ? null
        : $"{Stage}";

    public static WireGuardStatus Parse(string? annotation)
    {
        var parts = (annotation ?? "").Split(": ", 2);
        return new(WireGuardApi.ParseStage(parts[0]) ?? WireGuardStage.Off, parts.ElementAtOrDefault(1));
    }
}
