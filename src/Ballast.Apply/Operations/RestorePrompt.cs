using Ballast.Admin;
using Ballast.ApiMachinery.Serialization;
using Ballast.Apply.Ssh;
using Ballast.Backups.Restore;

namespace Ballast.Apply.Operations;

/// <summary>What the user is asked before a restore of machines: one host's plan, and what follows it on the others.</summary>
internal static class RestorePrompt
{
    /// <param name="shown">The reply of the host's command, which has stopped for want of a confirmation.</param>
    /// <param name="source">What the host was told to restore; <paramref name="from"/> is the user's name for it.</param>
    public static string[] LinesOf(BallastReply shown, string host, string source, string from)
    {
        var then = $"Then       every other member is replaced with a copy of that of {host}";
        if (shown.TextsOf(MessageCodes.RestorePlan) is not [.., var json])
            return LegacyMessages.RestorePlanIn(shown.Output, source, from, then);
        var plan = JsonCodec.Web.Deserialize<RestorePlan>(json)! with { From = from };
        return [.. plan.Lines(then)];
    }
}
