using Ballast.Admin.Prerequisites;

namespace Ballast.Admin.EtcdQuorum;

/// <summary>Which versions of etcd Ballast works with, and which of them may be members of one cluster.</summary>
public static class EtcdVersions
{
    public static Version Oldest { get; } = Package.Named("etcd-server").Oldest!;

    /// <summary>Later ones are accepted with a warning.</summary>
    public static Version NewestKnown { get; } = new(3, 7);

    public static Version OldestMaintained { get; } = new(3, 5);

    /// <summary>
    /// What every member must run before one goes to the next minor version. 3.5.26 repairs the member list that 3.6 reads, which
    /// would otherwise bring removed members back; 3.6.11 is what etcd's guide to 3.7 asks for.
    /// </summary>
    private static readonly Version[] OldestToUpgradeFrom = [new(3, 5, 26), new(3, 6, 11)];

    /// <param name="version">As etcd names it: <c>3.5.24</c>, <c>3.6.0-rc.1</c>.</param>
    public static Version? Parse(string version) => Version.TryParse(version.Split('-', '+')[0], out var parsed) ? parsed : null;

    public static Version MinorOf(Version version) => new(version.Major, version.Minor);

    /// <summary>Why a member must not start with this version now; null if it may.</summary>
    /// <param name="version">What it would run.</param>
    /// <param name="members">The cluster. A member that does not answer has no version, and does not count.</param>
    public static (string Reason, string Remedy)? Refusal(Version version, IEnumerable<MemberStatus> members)
    {
        // The cluster works at the version of its oldest member.
        if (members.Where(m => Parse(m.Version) is not null).MinBy(m => Parse(m.Version)) is not { } member)
            return null;
        var oldest = Parse(member.Version)!;
        var cluster = MinorOf(oldest);
        var next = new Version(oldest.Major, oldest.Minor + 1);
        var wanted = MinorOf(version);
        if (wanted < cluster)
            return ($"the cluster runs {cluster}, and takes no member of an older minor version", $"install etcd {cluster} on this host");
        if (wanted > next)
            return (
                $"{member.Called} runs {oldest}, and etcd goes up by one minor version at a time",
                $"install etcd {cluster} or {next} on this host; {wanted} must wait until every member runs the version before it"
            );
        if (wanted == next && Array.Find(OldestToUpgradeFrom, v => MinorOf(v) == cluster) is { } needed && oldest < needed)
            return (
                $"{member.Called} runs {oldest}, and every member must run {needed} or later before one runs {next}",
                $"install the newest etcd {cluster} on every host and upgrade to it first"
            );
        return null;
    }
}
