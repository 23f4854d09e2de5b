using Ballast.Admin.Bird;
using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;

namespace Ballast.Admin.Setup.Rendering;

/// <summary>What rendering has to know of a host, and no configuration says.</summary>
/// <param name="EtcdData">The folder of its member.</param>
public sealed record HostState(string EtcdData)
{
    /// <summary>Those that its manifests were last written with.</summary>
    public HostPatches? Patches { get; init; }

    public IReadOnlyList<string> EncryptionFlags { get; init; } = [];

    public IReadOnlyList<string> SigningFlags { get; init; } = [];

    public bool HasAdmissionConfiguration { get; init; }

    public bool IsExternalEtcd { get; init; }

    public bool HasBird { get; init; }

    public bool HasSystemd { get; init; }

    public bool HasDpkg { get; init; }

    /// <summary>By component.</summary>
    public IReadOnlyDictionary<string, string> Manifests { get; init; } = new Dictionary<string, string>();

    /// <summary>Null if it has none.</summary>
    public string? KubeletConfiguration { get; init; }

    /// <summary>Null if its kubelet does not run.</summary>
    public string? KubeletProgram { get; init; }

    /// <summary>Of a host that is being set up.</summary>
    /// <param name="patches">Null for those that it has kept.</param>
    public static HostState OfNew(HostPaths paths, HostPatches? patches = null) =>
        new(paths.EtcdData)
        {
            Patches = patches ?? HostPatches.KeptOn(paths),
            EncryptionFlags = [.. EncryptionKeys.FlagsOn(paths)],
            SigningFlags = [.. ExternalAuthority.SigningFlagsOn(paths)],
            HasAdmissionConfiguration = File.Exists(paths.AdmissionConfiguration),
            IsExternalEtcd = paths.IsExternalEtcd,
            HasBird = new HostBird(paths).IsSetUp,
            HasSystemd = SystemdUnit.IsUsedOn(paths),
            HasDpkg = EtcdPurgeGuard.IsUsedOn(paths),
        };

    public static HostState Read(HostPaths paths) =>
        OfNew(paths) with
        {
            Manifests = HostRenderer
                .Components.Where(component => !FileChecks.IsMissing(paths.Manifest(component)))
                .ToDictionary(component => component, component => File.ReadAllText(paths.Manifest(component))),
            KubeletConfiguration = FileChecks.IsMissing(paths.KubeletConfig) ? null : File.ReadAllText(paths.KubeletConfig),
            // A file that is lost must not turn Pod Security off.
            HasAdmissionConfiguration =
                File.Exists(paths.AdmissionConfiguration)
                || (
                    HostManifests.Find(paths, "kube-apiserver") is { } pod
                    && ManifestDifference.FlagOf(pod, "admission-control-config-file") == paths.AdmissionConfiguration
                ),
            KubeletProgram = KubeletDaemon.ProcessOn(paths)?.Command() is [var program, ..] ? program : null,
        };
}
