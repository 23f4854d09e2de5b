using System.Text;
using Ballast.Backups.Restore;
using Ballast.Testing.Etcd;

namespace Ballast.Backups.Tests.Restore;

public sealed class RestoredFencingTests
{
    private const string Remediations = "configmaps/kube-system/ballast-remediation";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_restore_keeps_a_pause_and_brings_back_no_promise_and_no_fence()
    {
        using var folder = new TemporaryFolder();
        var (snapshot, time) = (Path.Combine(folder.Path, "snapshot.db"), TimeProvider.System);
        await using var cluster = await EtcdCluster.StartAsync();
        using var etcd = cluster.CreateClient();
        await CreateAsync(
            "minions/plain",
            """
            {"metadata": {"annotations": {"ballast.dev/fencing-promise": "{}", "mine": "1"}},
             "spec": {"taints": [{"key": "ballast.dev/fenced", "value": "self-fenced"}, {"key": "mine"}]}}
            """
        );
        await CreateAsync("minions/encrypted", "k8s:enc:aesgcm:v1:key:…");
        await CreateAsync("leases/kube-node-lease/plain", "{}");
        await CreateAsync("leases/kube-node-lease/encrypted", "{}");
        await new SnapshotSave(etcd, time).RunAsync(snapshot, Cancel);
        await CreateAsync(Remediations, "paused");

        await using var source = await RestoreSource.FromSnapshotAsync(
            snapshot,
            "/registry",
            async token => await StoreIdentity.ReadAsync(etcd.KeyValues, "/registry", token),
            "",
            folder.Path,
            time,
            Cancel
        );
        var raised = await source.RaiseAsync(source.Revision + RevisionRaise.Margin, Cancel);

        await using var restored = await ScratchEtcd.FromSnapshotAsync(raised, folder.Path, time, Cancel);
        Assert.Equal("paused", await ReadAsync(Remediations));
        Assert.Equal("""{"metadata":{"annotations":{"mine":"1"}},"spec":{"taints":[{"key":"mine"}]}}""", await ReadAsync("minions/plain"));
        Assert.NotNull(await ReadAsync("leases/kube-node-lease/plain"));
        Assert.Null(await ReadAsync("leases/kube-node-lease/encrypted"));

        Task CreateAsync(string key, string value) =>
            etcd.KeyValues.CreateAsync("/registry/" + key, Encoding.UTF8.GetBytes(value), 0, Cancel);

        async Task<string?> ReadAsync(string key) =>
            await restored.Client.KeyValues.GetAsync("/registry/" + key, Cancel) is { } found
                ? Encoding.UTF8.GetString(found.Value.Span)
                : null;
    }
}
