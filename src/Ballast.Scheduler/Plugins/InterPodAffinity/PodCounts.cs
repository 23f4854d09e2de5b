using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Framework;

namespace Ballast.Scheduler.Plugins.InterPodAffinity;

/// <summary>Which pods the terms of affinity count, in the snapshot's <see cref="DomainCounts"/>.</summary>
internal static class PodCounts
{
    /// <summary>For each term, the placed pods that it matches.</summary>
    public static IEnumerable<(AffinityTerm Term, DomainCounts Counts)> Alike(Snapshot snapshot, IReadOnlyList<AffinityTerm> terms) =>
        terms.Select(t => (t, Matching(snapshot, t.TopologyKey, [t])));

    /// <summary>The placed pods that match all of the terms.</summary>
    public static DomainCounts Matching(Snapshot snapshot, string topologyKey, IReadOnlyList<AffinityTerm> terms) =>
        snapshot.CountByDomain(topologyKey, string.Join(' ', terms.Select(t => t.Identity)), node => Count(snapshot, node, terms));

    /// <summary>For each term that placed pods have and that matches <paramref name="pod"/>, those pods.</summary>
    public static IEnumerable<(AffinityTerm Term, DomainCounts Counts)> Having(Snapshot snapshot, AffinityTerms terms, PodInfo pod)
    {
        if (terms.All.Count == 0)
            yield break;
        var labels = snapshot.NamespaceLabels(pod.Namespace);
        foreach (var term in terms.All)
            if (term.Matches(pod, labels))
                yield return (term, Having(snapshot, terms, term));
    }

    /// <summary>The placed pods that have <paramref name="term"/>.</summary>
    public static DomainCounts Having(Snapshot snapshot, AffinityTerms terms, AffinityTerm term) =>
        snapshot.CountByDomain(term.TopologyKey, (terms, term), node => node.PodsWithAffinity == 0 ? 0 : terms.CountOn(node, term));

    private static int Count(Snapshot snapshot, NodeInfo node, IReadOnlyList<AffinityTerm> terms)
    {
        var count = 0;
        for (var i = 0; i < node.Pods.Count; i++)
            if (MatchesAll(snapshot, node.Pods[i], terms))
                count++;
        return count;
    }

    public static bool MatchesAll(Snapshot snapshot, PodInfo pod, IReadOnlyList<AffinityTerm> terms)
    {
        var labels = snapshot.NamespaceLabels(pod.Namespace);
        for (var i = 0; i < terms.Count; i++)
            if (!terms[i].Matches(pod, labels))
                return false;
        return true;
    }
}
