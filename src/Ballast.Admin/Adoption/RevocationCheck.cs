using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Revocations;

namespace Ballast.Admin.Adoption;

/// <summary>Upstream's components know no revocations.</summary>
internal static class RevocationCheck
{
    private const string Name = "Revocations";

    /// <summary>Only warns: a revocation does not say whether its certificate has expired, or its CA was replaced.</summary>
    public static void ToKubeadm(HostPaths paths, AdoptionNotes notes)
    {
        var revoked = new RevocationFolder(paths.Pki("ca.crt"), problem => notes.Warn(Name, problem)).Read();
        if (revoked.Entries.Select(entry => entry.User).Distinct().Order(StringComparer.Ordinal).ToList() is [_, ..] users)
            notes.Warn(
                Name,
                $"upstream's components accept the revoked certificates of {string.Join(", ", users)}, "
                    + "unless those have expired or the CAs have been replaced since"
            );
    }
}
