using System.Security.Cryptography.X509Certificates;
using Ballast.Admin.Certificates;
using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Pki;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Admin.Tokens;
using Ballast.Client;

namespace Ballast.Admin.Rotations;

/// <summary>
/// Replaces the CAs of a cluster and the key of service-account tokens, without downtime. A run takes the hosts that can be reached through
/// their next <see cref="RotationStage"/>, when all others have done the one before; and through all stages, if no others are left. It can
/// be repeated and killed at any moment. See docs/decisions/0016.
/// </summary>
/// <param name="hostSet">The hosts that can be reached.</param>
public sealed class CaRotation(IHostSet hostSet, ISteps steps, TimeProvider time)
{
    private const string Generation = "generate";

    private static readonly TimeSpan SigningTimeout = TimeSpan.FromSeconds(60);

    private readonly bool _holdsKeys = HostIdentity.IsAdministrator(hostSet.First);
    private readonly CaRotationKeys _keys = new(hostSet.First.CaRotation);

    /// <summary>The steps that can be stopped after, in their order.</summary>
    public static IReadOnlyList<string> StepNames { get; } =
    [Generation, .. Enum.GetValues<RotationStage>().SelectMany(stage => new[] { stage.Name, stage.RestartName })];

    /// <summary>Whether a run goes on after its first stage.</summary>
    public bool AllStages { get; init; }

    /// <summary>The step to stop after, when one run covers all steps; null to run to the end.</summary>
    public string? Until { get; init; }

    /// <summary>Decrypts the new CAs' keys, on a control plane that lacks them; with <see cref="Upload"/>, encrypts them.</summary>
    public CertificateKey? CertificateKey { get; init; }

    /// <summary>Uploads the new CAs' keys again, for control planes that lack them.</summary>
    public bool Upload { get; init; }

    /// <summary>The caller takes the hosts of an external etcd through each stage, so that their CA is replaced too.</summary>
    public bool WithEtcdHosts { get; init; }

    /// <summary>Asks for confirmation before a rotation that needs runs on several hosts. Receives all host names.</summary>
    public Func<IReadOnlyList<string>, bool>? IsWanted { get; init; }

    private RotationKeyExchange Exchange => new(hostSet.First, _keys, CertificateKey, steps, time);

    public static async Task<bool> IsUnderWayAsync(ApiClient api, CancellationToken cancel) =>
        await new RotationRecord(api).FindAsync(cancel) is not null;

    /// <returns>Null if no rotation was in progress, and none was wanted.</returns>
    /// <exception cref="ClusterException">Something is missing, or not healthy enough to continue.</exception>
    public async Task<RotationOutcome?> RunAsync(CancellationToken cancel)
    {
        RefuseForeignOptions();
        using var api = ClientFactory.Create(hostSet.Kubeconfig, "ballast", retryFor: StageRunner.RetryFor);
        return await ApiFailures.TranslateAsync(() => _holdsKeys ? ControlPlaneAsync(api, cancel) : WorkerAsync(api, cancel));
    }

    private void RefuseForeignOptions()
    {
        if (!_holdsKeys && (Upload || CertificateKey is not null))
            throw new ClusterException(
                $"{hostSet.Hosts[0].Host.Name} is a worker: only control planes hold the new CAs' keys, so it needs no --certificate-key and "
                    + "no --upload-certs",
                2
            );
    }

    /// <summary>Do not hold the lock while waiting for the operator to confirm.</summary>
    private async Task<RotationOutcome?> ControlPlaneAsync(ApiClient api, CancellationToken cancel)
    {
        var record = new RotationRecord(api);
        var begins = await record.FindAsync(cancel) is null;
        if (begins && hostSet.First.IsWitness)
            throw new ClusterException("no rotation of the CAs is in progress, and this host is a witness: start on a control plane");
        if (begins && IsWanted is not null && !IsWanted([.. (await record.ProgressAsync("", cancel)).Hosts.Select(h => h.Name)]))
            return null;
        return await ChangeLock.HoldAsync(
            hostSet.Kubeconfig,
            "ballast certs rotate-ca",
            steps,
            time,
            (fence, token) => WithLockAsync(fence, begins, token),
            cancel,
            retryFor: StageRunner.RetryFor
        );
    }

    private async Task<RotationOutcome?> WithLockAsync(WriteFence fence, bool begins, CancellationToken cancel)
    {
        using var api = ClientFactory.Create(hostSet.Kubeconfig, "ballast", fence, retryFor: StageRunner.RetryFor);
        var record = new RotationRecord(api);
        using var held = hostSet.Lock();
        var cluster = await ClusterObjects.ConfigurationAsync(api, cancel);
        if (begins)
            await new RotationRecord(api, RotationKind.ServiceAccounts).RefuseUnfinishedAsync(hostSet.Flags, cancel);
        var next = await record.FindAsync(cancel)
            ?? (
                begins
                    ? await BeginAsync(record, cluster, cancel)
                    : throw new ClusterException("the CAs have been replaced in the meantime: nothing is left to do")
            );
        var outcome = await StagesAsync(record, next, (stage, hosts, token) => StageAsync(api, cluster, next, stage, hosts, token), cancel);
        if (outcome.StoppedAfter is not null)
            return outcome;
        outcome = outcome with { Uploaded = await Exchange.UploadAsync(api, next, outcome.Elsewhere, Upload, cancel) };
        if (outcome.Hosts.All(h => h.Done == RotationStage.DropOld))
            _keys.Delete();
        if (outcome.Progress.Current is null)
            await record.EndAsync(cancel);
        return outcome;
    }

    /// <summary>A worker has its kubelet's rights, which suffice for its own node: others sign for it.</summary>
    internal async Task<RotationOutcome?> WorkerAsync(ApiClient api, CancellationToken cancel)
    {
        using var held = hostSet.Lock();
        var record = new RotationRecord(api);
        var worker = hostSet.Hosts.Single().Host;
        var next = await record.FindAsync(cancel)
            ?? throw new ClusterException($"no rotation of the CAs is in progress, and {worker.Name} is a worker: start on a control plane")
            {
                Hint = "on a control plane: ballast certs rotate-ca",
            };
        var rotation = new HostRotation(worker.Paths, next, _keys, time)
        {
            ReissueAsync = (certificate, current, token) =>
                certificate.Name == "kubelet.conf" ? RequestAsync(api, worker.Name, next, current, token) : Task.FromResult<KeyPair?>(null),
        };
        return await StagesAsync(
            record,
            next,
            async (stage, _, token) =>
            {
                await ChangeAsync([rotation], stage, token);
                await steps.RunAsync(
                    "Wait until components have reread their files",
                    async inner =>
                    {
                        await Task.Delay(HostRotation.UntilReloaded, time, inner);
                        return "";
                    },
                    token
                );
                return true;
            },
            cancel
        );
    }

    /// <summary>
    /// Reuses keys generated here for an unrecorded rotation, unless that rotation has finished on this host and they are in use.
    /// </summary>
    private async Task<NewAuthorities> BeginAsync(RotationRecord record, ClusterConfiguration cluster, CancellationToken cancel)
    {
        var authorities = HostCertificate.Authorities.Where(a => cluster.ExternalEtcd is null || WithEtcdHosts || a != "etcd/ca").ToList();
        if (authorities.Contains("etcd/ca"))
            EtcdOverrideChecks.RefuseNewEtcdCa(cluster);
        HostRotation.RefuseWithoutKeys(hostSet.First, authorities);
        foreach (var authority in authorities)
        {
            using var current = CertificateAuthority.Load(hostSet.First.Pki(authority));
            if (current.IsIntermediate)
                steps.Warn(
                    $"{authority}.crt is an intermediate CA, and its successor is a root: who trusts only its issuer needs the new one"
                );
        }
        if (_keys.AreInUse(hostSet.First))
            _keys.Delete();
        await steps.RunAsync(
            $"Create the new CAs ({Generation})",
            _ =>
            {
                _keys.Generate(hostSet.First, authorities, time);
                return Task.FromResult(string.Join(", ", authorities.Select(HostCertificate.AuthorityName).Append("sa")));
            },
            cancel
        );
        var made = _keys.Announce($"{time.GetUtcNow():yyyyMMdd'T'HHmmss'Z'}", authorities);
        if (!await record.BeginAsync(made, cancel))
            throw new ClusterException("another control plane started to replace the CAs at the same moment")
            {
                Hint = "run this again, with the certificate key that was printed there",
            };
        if (!authorities.Contains("etcd/ca"))
            steps.Print("etcd is external: its CA and the API servers' certificates for it are not changed.");
        return made;
    }

    private Task<RotationOutcome> StagesAsync(RotationRecord record, NewAuthorities next, StageWork work, CancellationToken cancel) =>
        new StageRunner(hostSet, record) { AllStages = AllStages, Until = Until }.RunAsync(
            next.Id,
            async (stage, hosts, token) => !EndsBefore(stage) && await work(stage, hosts, token),
            cancel
        );

    /// <summary>Is <see cref="Until"/> a step that comes before the stage?</summary>
    private bool EndsBefore(RotationStage stage) => Until is not null && StepNames.TakeWhile(name => name != stage.Name).Contains(Until);

    private async Task<bool> StageAsync(
        ApiClient api,
        ClusterConfiguration cluster,
        NewAuthorities next,
        RotationStage stage,
        IReadOnlyList<ManagedHost> hosts,
        CancellationToken cancel
    )
    {
        await Exchange.HaveKeysAsync(api, next, cancel);
        await ChangeAsync([.. hosts.Select(h => new HostRotation(h.Host.Paths, next, _keys, time))], stage, cancel);
        var reloaded = Task.Delay(HostRotation.UntilReloaded, time, cancel);
        await PublishedAuthority.FollowAsync(api, next, stage, cancel);
        if (Until == stage.Name)
            return false;
        await steps.RunAsync(
            $"{stage.RestartTitle} ({stage.RestartName})",
            async token =>
            {
                var scope = await hostSet.RolloutAsync(api, cluster, token);
                var restarted = 0;
                foreach (var host in hosts)
                {
                    if (host.IsControlPlane || host.HasEtcd)
                        restarted += (await HostRotation.RestartAsync(new(host.Host, scope, time), $"{next.Id}.{stage.Name}", token)).Count;
                    HAProxyReload.Signal(host.Host.Paths);
                }
                await reloaded;
                return $"{restarted} restarted";
            },
            cancel
        );
        return true;
    }

    private Task ChangeAsync(IReadOnlyList<HostRotation> hosts, RotationStage stage, CancellationToken cancel) =>
        steps.RunAsync(
            $"{stage.Title} ({stage.Name})",
            async token =>
            {
                foreach (var host in hosts)
                {
                    foreach (var left in await host.DistributeAsync(stage, token))
                        steps.Warn(
                            $"{left.Name} was signed by the old CA, and only a control plane can recreate it: ballast lb kubeconfig"
                        );
                    if (stage != RotationStage.AcceptBoth && !await host.KubeletServing.RunAsync(token))
                        steps.Warn(
                            "the kubelet has no serving certificate of the new CA yet: see kubectl get csr, and approve its request"
                        );
                }
                return hosts.Count == 1 ? "" : $"{hosts.Count} hosts";
            },
            cancel
        );

    /// <summary>The control planes' controllers sign it; with the new CA, because all of them have it by now.</summary>
    private async Task<KeyPair?> RequestAsync(
        ApiClient api,
        string node,
        NewAuthorities next,
        X509Certificate2 current,
        CancellationToken cancel
    )
    {
        using var key = CertificateAuthority.NewKeyLike(current);
        var pair = await new NodeCertificateRequest(api, node, SigningTimeout, time).RunAsync(key, cancel);
        using var signed = HostCertificate.Parse(pair.CertificatePem, "kubelet.conf");
        return CertificateAuthority.HasSigned(next.Certificates["ca"], signed)
            ? pair
            : throw new ClusterException($"the new certificate of {node} was signed by the old CA: a controller manager still has its key")
            {
                Hint =
                    "check that all of them were restarted: kubectl get pods -n kube-system -l component=kube-controller-manager; "
                    + "then run the same command again",
            };
    }
}
