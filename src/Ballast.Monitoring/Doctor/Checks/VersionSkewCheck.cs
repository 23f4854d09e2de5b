using Ballast.Monitoring.Observations;
using k8s.Models;

namespace Ballast.Monitoring.Doctor.Checks;

/// <summary>Upstream's version skew policy.</summary>
internal sealed class VersionSkewCheck : ICheck
{
    public string Name => "version-skew";

    public string Passed => "all versions are within the skew policy";

    public IEnumerable<Finding> Run(ClusterFacts cluster)
    {
        var instances = cluster.Instances.OrNull ?? [];
        var servers = cluster
            .Answering.Select(s => Instance.VersionIn(s.Identity.Value.Version))
            .Concat(instances.Where(i => i.Component == Instance.ApiServer).Select(i => i.Version))
            .OfType<Version>()
            .Distinct()
            .Order()
            .ToList();
        if (servers.Count == 0)
            throw new NotSeenException("the API server's version is not a release number");
        var oldest = servers[0].Minor;
        var newest = servers[^1].Minor;
        var evidence = $"API servers run {string.Join(", ", servers)}";
        if (newest - oldest > 1)
            yield return new(Severity.Warning, "the API servers are more than one minor version apart", evidence, cluster.Remedies.Upgrade);
        var elected = instances.Where(i => Instance.Elected.Contains(i.Component)).Select(i => ($"{i}", i.Version, 1));
        var kubelets = cluster.Nodes.Value.Select(n =>
            ($"kubelet on {n.Name()}", Instance.VersionIn(n.Status?.NodeInfo?.KubeletVersion), 3)
        );
        foreach (var (name, version, mayLag) in elected.Concat(kubelets))
        {
            if (version?.Minor > oldest)
                yield return new(Severity.Warning, $"{name} is too new: {version}", evidence, cluster.Remedies.Upgrade);
            else if (version?.Minor < newest - mayLag)
                yield return new(Severity.Warning, $"{name} is too old: {version}", evidence, cluster.Remedies.Upgrade);
        }
    }
}
