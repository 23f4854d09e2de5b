using System.Security.Cryptography;
using System.Text;
using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.Admin.Rollouts;
using Ballast.Client;

namespace Ballast.Admin.Rotations;

/// <summary>
/// The part of a host of an external etcd in a <see cref="CaRotation"/>. It knows no API, so <c>rotate-ca -f</c> brings it the new CA,
/// tells it each stage, and has a control plane record that.
/// </summary>
public static class EtcdHostRotation
{
    public const string Authority = "etcd/ca";

    /// <summary>On the host. Safe to repeat.</summary>
    /// <exception cref="ClusterException">Another member is not healthy, or this one did not come back.</exception>
    public static async Task RunAsync(HostPaths paths, RotationStage stage, TimeProvider time, CancellationToken cancel)
    {
        if (!paths.IsExternalEtcd)
            throw new ClusterException("this is no host of an external etcd", 2);
        using var held = HostLock.Take(paths);
        var keys = new CaRotationKeys(paths.CaRotation);
        if (
            stage == RotationStage.DropOld
            && !Directory.Exists(paths.CaRotation)
            && PemText.Blocks(await File.ReadAllTextAsync(paths.Pki($"{Authority}.crt"), cancel)) is [_]
        )
            return;
        var host = HostIdentity.Read(paths);
        var certificate = keys.Authority(Authority).CertificatePem;
        var id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(certificate)))[..16];
        var next = new NewAuthorities(id, new Dictionary<string, string> { [Authority] = certificate }, "");
        await new HostRotation(paths, next, keys, time).DistributeAsync(stage, cancel);
        var rollout = new HostRollout(host, await RolloutScope.OfEtcdHostAsync(host, time, cancel), time);
        await HostRotation.RestartAsync(rollout, $"{id}.{stage.Name}", cancel);
        if (stage == RotationStage.DropOld)
            keys.Delete();
    }

    /// <summary>On a control plane.</summary>
    /// <param name="host">Its address.</param>
    public static Task RecordAsync(string kubeconfig, string host, RotationStage done, CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            using var api = ClientFactory.Create(kubeconfig, "ballast", retryFor: TimeSpan.FromSeconds(30));
            await new RotationRecord(api).RecordEtcdHostAsync(host, done, cancel);
            return true;
        });
}
