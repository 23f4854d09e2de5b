using Ballast.Admin.Hosts;

namespace Ballast.Admin.HostSets;

/// <summary>A host whose certificates are managed.</summary>
/// <param name="Paths">Its files.</param>
/// <param name="Authorities">Where the CAs' keys are; they need not be on the host itself.</param>
public sealed record CertificateHost(string Name, HostPaths Paths, HostPaths Authorities);
