using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.Admin.Setup.Rendering;

namespace Ballast.Admin.Upgrades;

/// <summary>The cluster's keys and CAs that a host's components name and it lacks. One that still runs may have the last copy.</summary>
internal static class LostKeys
{
    /// <summary>Null if there are none. A CA's key does not count: it is removed to make the CA an external one.</summary>
    public static string? On(HostPaths paths, HostState state)
    {
        var named = string.Concat(state.Manifests.Values) + state.KubeletConfiguration;
        var lost = ControlPlanePki
            .SharedFiles.Append(EncryptionKeys.FileName)
            .Select(paths.Pki)
            .Where(file =>
                !ControlPlanePki.IsAuthorityKey(file) && FileChecks.IsMissing(file) && named.Contains(file, StringComparison.Ordinal)
            )
            .ToList();
        return lost is []
            ? null
            : $"it has lost {string.Join(", ", lost)}, and must not restart: copy that from a control plane or a backup";
    }
}
