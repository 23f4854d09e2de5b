using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Admin.Tokens;
using Ballast.Client;
using Ballast.ComponentBase.Linux;
using k8s.Models;

namespace Ballast.Admin.Rotations.Keys;

/// <summary>Waits until the backups of a control plane have the key of Secrets with this name, if their change log will need it.</summary>
public delegate Task AwaitKeyBackup(HostPaths host, string name, CancellationToken cancel);

/// <summary>
/// Replaces a key that all control planes share, in the stages of a <see cref="CaRotation"/>. The record says who is next, but only
/// the API servers' own answers let a stage begin. It can be repeated and killed at any moment.
/// </summary>
public sealed class KeyRotation(RotationKind kind, IHostSet hostSet, AwaitKeyBackup awaitBackup, ISteps steps, TimeProvider time)
{
    private const string FileName = "key";

    /// <summary>The caller goes from host to host, and carries the key. So a run does one stage.</summary>
    public bool OneStage { get; init; }

    /// <summary>Drops the old service-account key although its tokens are in use.</summary>
    public bool Force { get; init; }

    /// <summary>The stage to stop after.</summary>
    public RotationStage Until { get; init; } = RotationStage.DropOld;

    private string Folder => kind.FolderOn(hostSet.First);

    private string KeyFile => Path.Combine(Folder, FileName);

    /// <summary>Whether this control plane encrypts Secrets, and no rotation of their key is in progress.</summary>
    public static async Task<bool> AreSecretsEncryptedAsync(HostPaths host, ApiClient api, CancellationToken cancel) =>
        EncryptionFile.EncryptsSecrets(host) && await new RotationRecord(api, RotationKind.Secrets).FindIdAsync(cancel) is null;

    /// <summary>How far it is, and the plan. Changes nothing.</summary>
    /// <exception cref="ClusterException">It could not be carried out.</exception>
    public Task<RotationState> PlanAsync(CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            if (!HostIdentity.IsControlPlane(hostSet.First))
                throw new ClusterException($"{hostSet.Hosts[0].Host.Name} is not a control plane: only those have {kind.Subject}", 2);
            using var api = ClientFactory.Create(hostSet.Kubeconfig, "ballast", retryFor: StageRunner.RetryFor);
            var record = new RotationRecord(api, kind);
            var rotated = Rotated(api);
            var id = await record.FindIdAsync(cancel);
            var hosts = (await record.ProgressAsync(id ?? "", cancel)).Hosts;
            if (!OneStage && hosts.Select(h => h.Name).Except(hostSet.Hosts.Select(h => h.Host.Name)).ToList() is [_, ..] others)
                throw new ClusterException($"the new key has to reach {string.Join(", ", others)} too", 2)
                {
                    Hint = $"ballast {kind.Command} -f cluster.yaml; ballast config export writes that file",
                };
            await new ServerKeys(hostSet, api, time).AwaitAsync((_, _) => true, cancel);
            return new RotationState(id is not null, hosts, FindKey(rotated, id) is null ? [] : [FileName])
            {
                Plan = await rotated.PlanAsync(cancel),
            };
        });

    /// <param name="begins">Begins with a new key, and gives up a rotation in progress. No server loses a key by that.</param>
    /// <exception cref="ClusterException">Something is missing, or not healthy enough to continue.</exception>
    public Task RunAsync(bool begins, CancellationToken cancel) =>
        ApiFailures.TranslateAsync(() =>
            ChangeLock.HoldAsync(
                hostSet.Kubeconfig,
                $"ballast {kind.Command}",
                steps,
                time,
                (fence, token) => WithLockAsync(fence, begins, token),
                cancel,
                retryFor: StageRunner.RetryFor
            )
        );

    private async Task<RotationOutcome> WithLockAsync(WriteFence fence, bool begins, CancellationToken cancel)
    {
        using var api = ClientFactory.Create(hostSet.Kubeconfig, "ballast", fence, retryFor: StageRunner.RetryFor);
        using var held = hostSet.Lock();
        var record = new RotationRecord(api, kind);
        var id = begins
            ? await BeginAsync(api, record, cancel)
            : await record.FindIdAsync(cancel)
                ?? throw new ClusterException($"{kind.Subject} has been replaced in the meantime: nothing is left to do");
        var outcome = await new StageRunner(hostSet, record) { AllStages = !OneStage, Last = Until }.RunAsync(
            id,
            (stage, hosts, token) => StageAsync(api, id, stage, hosts, token),
            cancel
        );
        if (outcome.Next is null && Directory.Exists(Folder))
            Directory.Delete(Folder, recursive: true);
        if (outcome.Progress.Current is null)
            await record.DeleteAsync(cancel);
        return outcome;
    }

    private async Task<string> BeginAsync(ApiClient api, RotationRecord record, CancellationToken cancel)
    {
        var rotated = Rotated(api);
        // The operator may have taken long to confirm.
        await rotated.PlanAsync(cancel);
        await record.DeleteAsync(cancel);
        var key = rotated.Generate();
        AtomicFile.Folder(Folder);
        AtomicFile.Write(KeyFile, key, AtomicFile.Secret);
        return await record.BeginAsync(rotated.IdOf(key), cancel)
            ? rotated.IdOf(key)
            : throw new ClusterException($"somebody else started to replace {kind.Subject} at the same moment");
    }

    private async Task<bool> StageAsync(
        ApiClient api,
        string id,
        RotationStage stage,
        IReadOnlyList<ManagedHost> due,
        CancellationToken cancel
    )
    {
        var rotated = Rotated(api);
        var servers = new ServerKeys(hostSet, api, time);
        var key = FindKey(rotated, id)
            ?? throw new ClusterException($"the new key is not in {Folder}") { Hint = "run the same command again" };
        var hosts = due.Where(host => host.IsControlPlane).Select(host => host.Host).ToList();
        var isFirst = (await new RotationRecord(api, kind).ProgressAsync(id, cancel)).Hosts.All(host => host.Done != stage);

        await servers.AwaitAsync((_, report) => stage == RotationStage.AcceptBoth || HasDone(stage - 1, report), cancel);
        var scope = await hostSet.RolloutAsync(api, await ClusterObjects.ConfigurationAsync(api, cancel), cancel);
        await rotated.RunAsync(new(stage, key, id, hosts, scope, isFirst), cancel);
        await servers.AwaitAsync((name, report) => !hosts.Exists(host => host.Name == name) || HasDone(stage, report), cancel);
        // A control plane that joined with this upload would get the keys of before.
        await api.Resources<V1Secret>().DeleteIfExistsAsync("kube-system", UploadedCertificates.Certificates.Name, cancel);
        return true;

        bool HasDone(RotationStage done, KeysReport report) =>
            rotated.In(report) is not { } loaded || (done == RotationStage.AcceptBoth ? loaded.Reads.Contains(id) : loaded.Writes == id);
    }

    private string? FindKey(IRotatedKey rotated, string? id) =>
        id is not null && File.Exists(KeyFile) && File.ReadAllText(KeyFile) is [_, ..] key && rotated.IdOf(key) == id ? key : null;

    private IRotatedKey Rotated(ApiClient api) =>
        kind == RotationKind.Secrets ? new SecretsKey(hostSet, api, awaitBackup, steps, time)
        : kind == RotationKind.Backups ? new BackupsKey(hostSet, awaitBackup, steps)
        : new ServiceAccountKey(hostSet, api, steps, time) { Force = Force };
}
