using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.Backups.Proofs;
using Ballast.Backups.Tests.Undo;
using Ballast.Backups.Undo;
using Ballast.Backups.Undo.Planning;
using Ballast.Backups.Undo.Reading;
using Ballast.Client;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;

namespace Ballast.Backups.Tests;

/// <summary>What proofs and undo do with a scratch API server. One in this process stands in for it.</summary>
public sealed class ScratchServerTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_deleted_volume_is_decrypted_if_the_server_has_its_key()
    {
        const string Key = "persistentvolumes/v";
        using var folder = new TemporaryFolder();
        var keys = Path.Combine(folder.Path, "keys.yaml");
        await File.WriteAllTextAsync(
            keys,
            "{apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, resources: [{resources: ['*.*'], "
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
        var volumes = Objects.Resources.Single(resource => resource.Kind == Kinds.Volume);
        var volume = JsonNode.Parse(
            """
            {"metadata": {"name": "v"},
             "spec": {"capacity": {"storage": "1"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/v"}}}
            """
        )!;
        await volumes.On(api).CreateDocumentAsync(volumes.Of(volume.AsObject()).Document, "test", Cancel);
        var stored = (await etcd.KeyValues.GetAsync($"/registry/{Key}", Cancel))!;
        await etcd.KeyValues.DeleteIfModRevisionAsync(stored.Key, stored.ModRevision, Cancel);
        Assert.Equal("k", StoredValue.KeyNameOf(stored.Value.Span));
        var decryption = new Decryption(etcd, "/registry", api, TimeProvider.System);

        Assert.Equal("Retain", volumes.Of((await decryption.ReadAsync(volumes, Key, stored.Value, Cancel))!).Spec(VolumeData.Policy));
        Assert.Null(await decryption.ReadAsync(volumes, Key, "k8s:enc:aesgcm:v1:other:abc"u8.ToArray(), Cancel));
    }

    [Fact]
    public async Task A_proof_is_not_failed_by_what_its_own_server_does()
    {
        const string Path = "/apis/networking.k8s.io/v1/ipaddresses/10.96.0.9";
        const string Key = "/registry/ipaddresses/10.96.0.9";
        const string Leaked = """
            {"apiVersion": "networking.k8s.io/v1", "kind": "IPAddress",
             "metadata": {"name": "10.96.0.9", "uid": "u", "creationTimestamp": "2020-01-01T00:00:00Z"},
             "spec": {"parentRef": {"group": "", "resource": "services", "namespace": "default", "name": "gone"}}}
            """;
        await using var cluster = await EtcdCluster.StartAsync();
        using var etcd = cluster.CreateClient();
        var revision = (await etcd.KeyValues.PutIfModRevisionAsync(Key, 0, System.Text.Encoding.UTF8.GetBytes(Leaked), 0, Cancel)).Revision;
        await using var server = await TestApiServer.StartAsync(cluster, o => o with { ServiceAllocationRepair = false });
        using var api = ClientFactory.Create(server.KubeconfigPath, "test");
        await Task.Delay(TimeSpan.FromSeconds(2), Cancel); // The repair would look for its range every second.
        Assert.Equal(HttpStatusCode.OK, (await server.SendAsync(HttpMethod.Get, Path)).Code);
        Assert.Contains("has the uid", await DifferenceAsync(uid: "another"), StringComparison.Ordinal);

        await server.SendAsync(HttpMethod.Delete, Path);

        Assert.Null(await DifferenceAsync(uid: "u"));

        Task<string?> DifferenceAsync(string uid)
        {
            var stored = JsonNode.Parse(Leaked)!.AsObject();
            stored.Metadata["uid"] = uid;
            return SnapshotProof.ObjectDifferenceAsync(new(api, revision), etcd, [(Key, stored, revision)], Cancel);
        }
    }
}
