using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.HostSets;
using Ballast.Client;

namespace Ballast.Admin.Rotations;

/// <summary>How far a rotation is, as one control plane sees it.</summary>
/// <param name="Hosts">All that take part, or would.</param>
/// <param name="KeyFiles">The new keys and certificates in this host's folder for it; none unless it has all.</param>
public sealed record RotationState(bool HasBegun, IReadOnlyList<RotationHost> Hosts, IReadOnlyList<string> KeyFiles)
{
    public bool HasKeys => KeyFiles.Count > 0;

    /// <summary>This host has nothing to continue. A restore may bring back the record of a rotation whose key is gone.</summary>
    public bool NeedsNewKey => !HasBegun || (!HasKeys && Hosts.Any(host => host.Next is not null));

    /// <summary>Whether it could begin one that includes the hosts of an external etcd. An older build cannot.</summary>
    public bool HasEtcdKey { get; init; }

    /// <summary>What the rotation of a key will do, a sentence each.</summary>
    public IReadOnlyList<string> Plan { get; init; } = [];

    public static Task<RotationState> ReadAsync(IHostSet hostSet, CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            using var api = ClientFactory.Create(hostSet.Kubeconfig, "ballast");
            var record = new RotationRecord(api);
            var folder = hostSet.First.CaRotation;
            var next = await record.FindAsync(cancel);
            var files =
                next is not null && new CaRotationKeys(folder).Has(next)
                    ? Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
                    : [];
            return new RotationState(
                next is not null,
                (await record.ProgressAsync(next?.Id ?? "", cancel)).Hosts,
                [.. files.Select(file => Path.GetRelativePath(folder, file))]
            )
            {
                HasEtcdKey = File.Exists(hostSet.First.Pki($"{EtcdHostRotation.Authority}.key")),
            };
        });
}
