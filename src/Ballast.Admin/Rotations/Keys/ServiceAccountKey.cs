using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.ComponentBase.ServiceAccounts;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.Rotations.Keys;

/// <summary>The key that signs the tokens of service accounts.</summary>
internal sealed class ServiceAccountKey(IHostSet hostSet, ApiClient api, ISteps steps, TimeProvider time) : IRotatedKey
{
    /// <summary>Clients read their token again once a minute, and servers report the uses of the last minute.</summary>
    private static readonly TimeSpan UntilReread = TimeSpan.FromSeconds(70);
    private static readonly TimeSpan UntilUnused = TimeSpan.FromSeconds(90);

    private readonly TokenHolders _holders = new(api);

    /// <inheritdoc cref="KeyRotation.Force"/>
    public bool Force { get; init; }

    public async Task<IReadOnlyList<string>> PlanAsync(CancellationToken cancel)
    {
        await new RotationRecord(api).RefuseUnfinishedAsync(hostSet.Flags, cancel);
        var signing = ManifestDifference.FlagOf(
            ManifestDifference.Read(hostSet.First.Manifest("kube-apiserver")),
            "service-account-signing-key-file"
        );
        if (signing != hostSet.First.Pki("sa.key"))
            throw new ClusterException($"tokens are signed with {signing}, and Ballast replaces only {hostSet.First.Pki("sa.key")}", 2);
        return
        [
            "The API servers restart in turn three times: to accept a new key, to sign with it, and to drop the old one.",
            "The controller managers restart once. Pods get an annotation, and with it new tokens; none restarts.",
            .. await _holders.DescribeAsync(cancel),
            Force ? "The old key is dropped even if its tokens are in use." : "The old key is dropped once it is unused for a minute.",
            "Network plugins such as Calico keep a token on each host: use --until reissue and restart them, or no pod can start.",
            "Tokens of kubectl create token end then. Whoever verifies tokens outside of the cluster needs the new /openid/v1/jwks.",
        ];
    }

    public string Generate() => CaRotationKeys.NewServiceAccountKey(File.ReadAllText(hostSet.First.Pki("sa.pub"))).KeyPem;

    public string IdOf(string key) => ServiceAccountKeyFiles.IdOf(key);

    public LoadedKeys In(KeysReport report) => report.ServiceAccounts;

    public async Task RunAsync(KeyStage work, CancellationToken cancel)
    {
        if (work is { Stage: RotationStage.DropOld, IsFirst: true })
        {
            await steps.RunAsync("Give the pods new tokens", token => RefreshAsync(work.Id, token), cancel);
            if (!Force)
                await steps.RunAsync("Wait until nobody uses the old key", AwaitUnusedAsync, cancel);
        }
        foreach (var host in work.Hosts)
            await steps.RunAsync(
                $"{RotationKind.ServiceAccounts.TitleOf(work.Stage)}: {host.Name}",
                token => LoadAsync(host, work, token),
                cancel
            );
    }

    private async Task<string> LoadAsync(Host host, KeyStage work, CancellationToken cancel)
    {
        using var key = KeyAlgorithms.FromPem(work.Key);
        ServiceAccountKeyFiles.Distribute(host.Paths, CaRotationKeys.PublicPem(key), () => work.Key, work.Stage, replacesTokens: true);
        string[] readers = work.Stage == RotationStage.Reissue ? ["kube-apiserver", "kube-controller-manager"] : ["kube-apiserver"];
        await HostRotation.RestartAsync(new HostRollout(host, work.Scope, time) { Only = readers }, work.RestartName, cancel);
        if (work.Stage == RotationStage.DropOld)
            await RequireDroppedAsync(host, cancel);
        return "";
    }

    private Task<KeysReport[]> RequireDroppedAsync(Host host, CancellationToken cancel)
    {
        var replaced = TokenKey.ReplacedBy(File.ReadAllText(host.Paths.Pki("sa.key"))).ToHashSet();
        var kept = new ClusterException($"the API server of {host.Name} still accepts an old key")
        {
            Hint = "take it out of its other --service-account-key-file, and run the same command again",
        };
        return new ServerKeys(hostSet, api, time).AwaitAsync(
            (name, report) => name == host.Name && replaced.Overlaps(report.ServiceAccounts.Reads) ? throw kept : true,
            cancel
        );
    }

    private async Task<string> RefreshAsync(string id, CancellationToken cancel)
    {
        var obstacles = await _holders.RefreshAsync(id, cancel);
        if (obstacles.Count > 0 && !Force)
            throw StillNeeded(string.Join("; ", obstacles), "a kubelet renews the usual token by itself within an hour");
        obstacles.ForEach(steps.Warn);
        return "";
    }

    private async Task<string> AwaitUnusedAsync(CancellationToken cancel)
    {
        await Task.Delay(UntilReread, time, cancel);
        var servers = new ServerKeys(hostSet, api, time);
        var poll = new Poll(TimeSpan.FromSeconds(5), UntilUnused, time);
        while (
            (await servers.AwaitAsync((_, _) => true, cancel)).SelectMany(report => report.OldTokenUsers).Distinct().ToList()
                is [_, ..] users
        )
        {
            if (!await poll.NextAsync(cancel))
                throw StillNeeded($"its tokens are used by {NodeProblems.Some(users)}", "restart those, or give them new tokens");
        }
        return "";
    }

    private static ClusterException StillNeeded(string why, string advice) =>
        new($"the old key is still accepted, because {why}")
        {
            Hint = $"{advice}. Run the same command again; --force drops the key anyway",
        };
}
