using Ballast.Admin.Configuration;
using Ballast.Apply.Facts;

namespace Ballast.Apply.Plans;

/// <summary>Pairs the hosts of the file with those that the cluster knows. Addresses identify machines; names identify Nodes.</summary>
internal sealed class Roster(Survey survey)
{
    private readonly IReadOnlyList<KnownHost> _known = survey.Cluster?.Hosts ?? [];

    /// <summary>Those that the file does not have, and that no machine of it is to replace.</summary>
    public IEnumerable<KnownHost> Unlisted =>
        _known
            .Where(known => !survey.Hosts.Any(host => host.Name == known.Name || IsSame(host, known)))
            .Except(Replaced.Select(r => r.Old));

    /// <summary>Those whose name or address now belongs to a machine that has not been set up as them.</summary>
    public IEnumerable<(KnownHost Old, SurveyedHost New)> Replaced =>
        from known in _known
        where !survey.Hosts.Any(host => IsSame(host, known))
        let host = survey.Hosts.FirstOrDefault(h => h.Address == known.Address) ?? survey.Hosts.FirstOrDefault(h => h.Name == known.Name)
        where host?.Facts is { IsFinished: false }
        select (known, host);

    /// <summary>The etcd members that stay, and will not be healthy once every host has joined.</summary>
    public IEnumerable<KnownHost> UnhealthyMembers =>
        _known
            .Where(k => k.Member is { IsHealthy: false } or { IsLearner: true })
            .Except(Replaced.Select(r => r.Old))
            .Except(survey.Prunes(PruneScope.Hosts) ? Unlisted : [])
            .Except(Joining.Select(Of).OfType<KnownHost>());

    /// <summary>The hosts that are not whole members yet. Running <c>join</c> again is what repairs a half one.</summary>
    public IEnumerable<SurveyedHost> Joining => survey.Hosts.Where(h => h.Facts is { } facts && !(facts.IsFinished && HasJoined(h)));

    /// <summary>The machines that answer and have a healthy member with a vote, also those that are to be removed.</summary>
    public IEnumerable<SurveyedHost> Voters =>
        survey
            .Hosts.Concat(survey.Others)
            .Where(host => host.Facts?.Setup is not null && Of(host)?.Member is { IsHealthy: true, IsLearner: false });

    /// <summary>Null if the cluster does not know this machine.</summary>
    public KnownHost? Of(SurveyedHost host) => _known.FirstOrDefault(known => IsSame(host, known));

    private bool HasJoined(SurveyedHost host) =>
        Of(host) is { } known
        && (!host.IsNode || known.Node is not null)
        && (!ShouldHaveMember(host) || known.Member is { IsLearner: false });

    private bool ShouldHaveMember(SurveyedHost host) =>
        !host.IsNode || (host.Role == ClusterFileRole.ControlPlane && survey is { HasEtcdHosts: false, Cluster.ExternalEtcd: null });

    private static bool IsSame(SurveyedHost host, KnownHost known) =>
        host.Facts switch
        {
            null => host.Address == known.Address,
            { IsEmpty: true } => false,
            // A Node may not have reported its new address yet, and an etcd member that has never started has no name.
            { Setup: not null } when known is { Node: not null, Member: null } => host.Name == known.Name,
            _ => host.Address == known.Address && (known.Node is null || host.Name == known.Name),
        };
}
