namespace Ballast.Apply;

/// <summary>What <c>--prune</c> may remove once it has left the file. The flag takes these names, in lower case.</summary>
[Flags]
public enum PruneScope
{
    None = 0,
    Hosts = 1,
    Releases = 2,

    /// <summary>Claims, volumes, namespaces and CustomResourceDefinitions, whether of the manifests or of a release.</summary>
    Data = 4,
    Monitoring = 8,
    Endpoint = 16,
    Bgp = 32,
    All = Hosts | Releases | Data | Monitoring | Endpoint | Bgp,
}
