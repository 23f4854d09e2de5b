using System.Runtime.InteropServices;
using System.Text;
using Ballast.Backups.Restore;
using Ballast.Client;
using Ballast.Client.Fencing;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;
using k8s.Models;

namespace Ballast.Backups.Tests.Restore;

public sealed class RestoredFencingTests
{
    private const string Remediations = "configmaps/kube-system/ballast-remediation";

    /// <summary>Debug or Release.</summary>
    private static readonly string Configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    private static readonly string Program = Path.GetFullPath(
        $"../../../../../src/Ballast/bin/{Configuration}/net11.0/{RuntimeInformation.RuntimeIdentifier}/ballast",
        AppContext.BaseDirectory
    );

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
        var steps = new NoSteps();
        var fencing = new StoredFencing(new(encryptionConfig: null, folder.Path, time), steps);
        var raised = await source.RaiseAsync(source.Revision + RevisionRaise.Margin, fencing, Cancel);
        Assert.Contains("stays fenced", Assert.Single(steps.Warnings), StringComparison.Ordinal);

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

    [Fact]
    public async Task A_node_that_is_encrypted_at_rest_loses_them_too_and_stays_encrypted()
    {
        const string Key = "/registry/minions/returned";
        using var folder = new TemporaryFolder();
        var (snapshot, keys, time) = (
            Path.Combine(folder.Path, "snapshot.db"),
            Path.Combine(folder.Path, "keys.yaml"),
            TimeProvider.System
        );
        await File.WriteAllTextAsync(
            keys,
            "{apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, resources: [{resources: [nodes], "
                + $"providers: [{{aesgcm: {{keys: [{{name: k, secret: '{Convert.ToBase64String(new byte[32])}'}}]}}}}]}}]}}",
            Cancel
        );
        await using var cluster = await EtcdCluster.StartAsync();
        await using var server = await TestApiServer.StartAsync(cluster, o =>
            o with
            {
                Storage = o.Storage with { EncryptionConfig = keys },
            }
        );
        using var api = ClientFactory.Create(server.KubeconfigPath, "test");
        using var etcd = cluster.CreateClient();
        var fenced = await api.Resources<V1Node>()
            .CreateAsync(
                new()
                {
                    Metadata = new()
                    {
                        Name = "returned",
                        Annotations = new Dictionary<string, string> { [FencingPromise.Annotation] = "{}" },
                    },
                    Spec = new()
                    {
                        Taints =
                        [
                            new()
                            {
                                Key = FencingMarks.OutOfService,
                                Value = FencingMarks.PoweredOff,
                                Effect = "NoSchedule",
                            },
                        ],
                    },
                },
                Cancel
            );
        await new SnapshotSave(etcd, time).RunAsync(snapshot, Cancel);

        var scratch = await ScratchEtcd.FromSnapshotAsync(snapshot, folder.Path, time, Cancel);
        await using var source = await RestoreSource.OpenAsync(scratch, "/registry", folder.Path, Cancel);
        var steps = new NoSteps();
        var fencing = new StoredFencing(new(keys, folder.Path, time) { Program = Program }, steps);
        var raised = await source.RaiseAsync(source.Revision + RevisionRaise.Margin, fencing, Cancel);
        Assert.Null(steps.Warnings.FirstOrDefault());

        await using var restored = await ScratchEtcd.FromSnapshotAsync(raised, folder.Path, time, Cancel);
        var stored = (await restored.Client.KeyValues.GetAsync(Key, Cancel))!;
        Assert.Equal("k", StoredValue.KeyNameOf(stored.Value.Span));
        await etcd.KeyValues.PutAsync(Key, stored.Value, Cancel);
        var node = await api.Resources<V1Node>().GetAsync(null, "returned", Cancel);
        Assert.Null(FencingMarks.FenceOf(node));
        Assert.Null(node.GetAnnotation(FencingPromise.Annotation));
        Assert.Equal(fenced.Uid(), node.Uid());
    }
}
