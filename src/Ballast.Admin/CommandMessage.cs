namespace Ballast.Admin;

/// <summary>
/// A line of JSON on standard error, for the <c>ballast</c> that has started this one. That may be another release, so the names and codes
/// never change.
/// </summary>
public sealed record CommandMessage(string Level, string Text, string? Code = null, string? Hint = null)
{
    /// <summary>Set to <c>json</c>, it asks for these lines. Builds up to 0.8.0 ignore it, whereas they would refuse a flag.</summary>
    public const string Variable = "BALLAST_MESSAGES";

    public const string Error = "error";
    public const string Warning = "warning";
    public const string Result = "result";
}

/// <summary>What a caller decides by, since a message may be reworded.</summary>
public static class MessageCodes
{
    public const string Locked = "Locked";
    public const string UnknownFlag = "UnknownFlag";
    public const string UnknownCommand = "UnknownCommand";
    public const string UnknownRequest = "UnknownRequest";
    public const string NotConfirmed = "NotConfirmed";
    public const string MemberHealthy = "MemberHealthy";
    public const string NoLog = "NoLog";
    public const string NoImage = "NoImage";
    public const string StillRegistered = "StillRegistered";
    public const string NothingToReset = "NothingToReset";
    public const string ImageChanged = "ImageChanged";
    public const string CertificateRenewed = "CertificateRenewed";

    /// <summary>Its text is the JSON of the plan that a restore asks about. Builds before 0.10.0 only print that plan.</summary>
    public const string RestorePlan = "RestorePlan";
}
