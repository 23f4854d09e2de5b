using Ballast.Admin.HostSets;

namespace Ballast.Commands;

/// <summary>What is left to the operator after a command that reached only this machine.</summary>
internal static class FollowUps
{
    /// <summary>The sentences; none if the command reached every host.</summary>
    public static IEnumerable<string> Elsewhere(this IHostSet hostSet, string todo) => hostSet.IsWhole ? [] : [todo];
}
