using System.Security.Cryptography;
using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;
using Ballast.ComponentBase.ServiceAccounts;

namespace Ballast.Admin.Status;

/// <summary>Which of the keys that all control planes share one of them has on its disk. Nothing here is secret.</summary>
/// <param name="Secrets">Null if its EncryptionConfiguration is lost, or is not Ballast's.</param>
public sealed record SharedKeys(string Host, TokenKeySet Tokens, EncryptionKeyStatus? Secrets)
{
    /// <summary>A rotation of the CAs replaces the service-account key too, and one of Secrets only adds a key.</summary>
    public bool IsOlderThan(SharedKeys other) =>
        Tokens.IsOlderThan(other.Tokens)
        || (
            Tokens.AgreesWith(other.Tokens)
            && (Secrets, other.Secrets) is ({ } own, { } theirs)
            && theirs.Writes.Except(own.Reads).Any()
            && !own.Reads.Except(theirs.Reads).Any()
        );

    /// <summary>Null if it is no control plane, or has a file that its API server cannot use either, and reports.</summary>
    public static SharedKeys? Of(string host, HostPaths paths)
    {
        if (
            HostManifests.Find(paths, "kube-apiserver") is not { } pod
            || ManifestDifference.FlagOf(pod, "service-account-signing-key-file") != paths.Pki("sa.key")
        )
            return null;
        try
        {
            var key = File.ReadAllText(paths.Pki("sa.key"));
            var accepted = File.ReadAllText(paths.Pki("sa.pub"));
            var isOwn = ClusterEtcd.EncryptionConfigOf(paths) is var file && (file is null || file == paths.Pki(EncryptionKeys.FileName));
            return new(
                host,
                new(
                    ServiceAccountKeyFiles.IdOf(key),
                    [.. PemText.Blocks(accepted, "KEY").Select(ServiceAccountKeyFiles.IdOf)],
                    [.. TokenKey.ReplacedBy(key)]
                ),
                isOwn ? EncryptionKeyStatus.Of(host, paths) : null
            );
        }
        catch (Exception unusable)
            when (unusable is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException or PkiException)
        {
            return null;
        }
    }

    /// <summary>Those of Secrets are <see cref="EncryptionKeyStatus.Problems"/>.</summary>
    public static IEnumerable<Problem> Problems(IReadOnlyList<SharedKeys> all)
    {
        var current = all.Where(keys => !all.Any(other => keys.Tokens.IsOlderThan(other.Tokens))).ToList();
        foreach (var old in all.Except(current))
            yield return new(
                HealthChecks.Certificates,
                $"{old.Host} has keys from before a rotation",
                $"{Names(current)} replaced its service-account key",
                "ballast apply"
            )
            {
                IsCritical = true,
            };
        var sides = current.GroupBy(keys => keys.Tokens.Signs).Select(Names).ToList();
        if (sides.Count > 1 && current.Exists(keys => current.Exists(other => !keys.Tokens.AgreesWith(other.Tokens))))
            yield return new(
                HealthChecks.Certificates,
                "the control planes sign tokens with different keys, which not all have in their sa.pub",
                $"one key each: {string.Join("; ", sides)}",
                "give all the same sa.key and sa.pub"
            );

        static string Names(IEnumerable<SharedKeys> hosts) => string.Join(", ", hosts.Select(keys => keys.Host));
    }
}
