using Ballast.Admin.Configuration;

namespace Ballast.Laboratory.Clusters;

/// <summary>The endpoints of a cluster whose file has named a <c>virtualAddress</c>.</summary>
/// <param name="Served">The endpoint, and then those that are served too, as the cluster has stored them.</param>
/// <param name="StandIns">The address on this machine, for each virtual address of a file.</param>
public sealed record LabEndpoints(IReadOnlyList<ApiEndpoint> Served, IReadOnlyDictionary<string, string> StandIns)
{
    /// <summary>The load balancers that went with an old endpoint. The cluster's configuration still names them for certificates.</summary>
    public IReadOnlyList<string> FormerFronts { get; init; } = [];
}
