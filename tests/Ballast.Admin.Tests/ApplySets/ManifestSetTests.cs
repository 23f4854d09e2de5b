using Ballast.Admin.ApplySets;
using Ballast.Client;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;
using k8s.Models;

namespace Ballast.Admin.Tests.ApplySets;

/// <summary>Against a real API server, without controllers.</summary>
public sealed class ManifestSetTests : IAsyncLifetime
{
    private const string Widget = "apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: w, namespace: shop}\n";
    private const string Shop = "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n";

    private const string Definition = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: widgets.example.com}
        spec:
          group: example.com
          scope: Namespaced
          names: {kind: Widget, plural: widgets}
          versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]

        """;

    private readonly TemporaryFolder _folder = new();
    private readonly NoSteps _steps = new();
    private EtcdCluster _etcd = null!;
    private TestApiServer _server = null!;
    private ApiClient _api = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private ResourceClient<V1ConfigMap> Maps => _api.Resources<V1ConfigMap>();

    public async ValueTask InitializeAsync()
    {
        _etcd = await EtcdCluster.StartAsync();
        _server = await TestApiServer.StartAsync(_etcd);
        _api = ClientFactory.Create(_server.KubeconfigPath, "test");
    }

    public async ValueTask DisposeAsync()
    {
        _api.Dispose();
        await _server.DisposeAsync();
        await _etcd.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Objects_are_made_in_order_and_a_dry_run_says_the_same_without_writing()
    {
        Write("a/widget.yml", Widget);
        Write("b.yaml", Definition + "---\n" + Shop + "---\n");
        Write("README.md", "not a manifest");
        Write(".git/config.json", "{}");
        string[] made =
        [
            "namespace/shop created",
            "customresourcedefinition.apiextensions.k8s.io/widgets.example.com created",
            "widget.example.com/w in shop created",
        ];
        Assert.Equal(made, await RunAsync(dryRun: true));
        Assert.Null(await Maps.FindAsync("kube-system", "ballast-manifests", Cancel));
        Assert.Equal(made, await RunAsync());
        var parent = await Maps.GetAsync("kube-system", "ballast-manifests", Cancel);
        Assert.Equal(
            "CustomResourceDefinition.apiextensions.k8s.io,Namespace,Widget.example.com",
            parent.GetAnnotation("applyset.kubernetes.io/contains-group-kinds")
        );
        Assert.Equal("shop", parent.GetAnnotation("applyset.kubernetes.io/additional-namespaces"));
        Assert.Empty(await RunAsync());
        Assert.Equal(parent.ResourceVersion(), (await Maps.GetAsync("kube-system", "ballast-manifests", Cancel)).ResourceVersion());

        // The widget would go with either.
        Write("b.yaml", "");
        Assert.Empty(await RunAsync());
        Assert.Equal(2, _steps.Warnings.Count);
        Write("a/widget.yml", "");
        Assert.Equal(
            made.Reverse().Select(line => line.Replace("created", "pruned", StringComparison.Ordinal)),
            await RunAsync(prune: true)
        );
    }

    [Fact]
    public async Task What_holds_data_is_kept_in_the_set_until_it_is_pruned_on_request()
    {
        const string Storage = """
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: data, namespace: shop}
            spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
            ---
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: disk}
            spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, hostPath: {path: /srv}}

            """;
        string[] objects =
        [
            "persistentvolume/disk",
            "persistentvolumeclaim/data in shop",
            "customresourcedefinition.apiextensions.k8s.io/widgets.example.com",
            "namespace/shop",
        ];
        Write("all.yaml", string.Join("---\n", Shop, Definition, Storage, Map("a", "1")));
        await RunAsync();
        Write("all.yaml", "");

        string[] first = [.. objects.Select(name => $"{name} kept"), "configmap/a in default pruned"];
        Assert.Equivalent(first, await RunAsync(dryRun: true), strict: true);
        Assert.Equivalent(first, await RunAsync(), strict: true);

        Assert.Equal(objects.Select(name => $"{name} kept"), await RunAsync());
        var parent = await Maps.GetAsync("kube-system", "ballast-manifests", Cancel);
        Assert.Equal("shop", parent.GetAnnotation("applyset.kubernetes.io/additional-namespaces"));
        Assert.Equal(objects.Select(name => $"{name} pruned"), await RunAsync(prune: true));
        Assert.Empty(await RunAsync());
    }

    [Theory]
    [InlineData(Shop)]
    [InlineData(Definition)]
    public async Task What_leaves_with_its_namespace_or_definition_is_kept_with_it(string stays)
    {
        Write("all.yaml", string.Join("---\n", Shop, Definition, Widget));
        await RunAsync();
        Write("all.yaml", stays);
        Assert.Contains("widget.example.com/w in shop kept", await RunAsync());
    }

    [Fact]
    public async Task What_owns_a_claim_through_other_objects_is_kept()
    {
        Write("all.yaml", string.Join("---\n", Map("database", "1"), Map("other", "1")));
        await RunAsync();
        var between = await Maps.CreateAsync(new() { Metadata = OwnedBy(await Maps.GetAsync("default", "database", Cancel)) }, Cancel);
        var size = new Dictionary<string, ResourceQuantity> { ["storage"] = new("1Gi") };
        var spec = new V1PersistentVolumeClaimSpec
        {
            AccessModes = ["ReadWriteOnce"],
            Resources = new() { Requests = size },
        };
        await _api.Resources<V1PersistentVolumeClaim>().CreateAsync(new() { Metadata = OwnedBy(between), Spec = spec }, Cancel);
        Write("all.yaml", "");

        Assert.Equal(["configmap/database in default kept", "configmap/other in default pruned"], await RunAsync());
        Assert.Equal(["configmap/database in default pruned"], await RunAsync(prune: true));

        static V1ObjectMeta OwnedBy(V1ConfigMap owner) =>
            new()
            {
                NamespaceProperty = "default",
                Name = $"of-{owner.Name()}",
                OwnerReferences =
                [
                    new()
                    {
                        ApiVersion = "v1",
                        Kind = "ConfigMap",
                        Name = owner.Name(),
                        Uid = owner.Uid(),
                    },
                ],
            };
    }

    [Fact]
    public async Task Only_what_was_applied_is_pruned_and_only_when_all_else_is_right()
    {
        Write("maps.yaml", Map("a", "1") + "---\n" + Map("b", "1"));
        await RunAsync();
        var labels = (await Maps.GetAsync("default", "a", Cancel)).Labels();
        await Maps.CreateAsync(
            new()
            {
                Metadata = new()
                {
                    Name = "copy",
                    NamespaceProperty = "default",
                    Labels = labels,
                },
            },
            Cancel
        );

        Write("maps.yaml", "# one\n" + Map("a", "2") + "immutible: true\n");
        var refusal = await Assert.ThrowsAsync<ClusterException>(() => RunAsync());
        Assert.Matches(@"maps\.yaml, line 2: ConfigMap a: .*immutible", refusal.Message);

        Write("maps.yaml", Map("a", "2"));
        string[] changes = ["configmap/a in default configured", "configmap/b in default pruned"];
        Assert.Equal(changes, await RunAsync(dryRun: true));
        Assert.Equal(changes, await RunAsync());
        Assert.Equal(["a", "copy"], (await Maps.ListAsync(new("default"), Cancel)).Items.Select(map => map.Name()));
    }

    [Fact]
    public async Task Mistakes_in_the_files_stop_it_before_anything_is_written()
    {
        Write("a.yaml", Map("a", "1") + "---\napiVersion: apps/v1\nkind: Deploymnt\nmetadata: {name: d}\n");
        Write(
            "b.json",
            """{"apiVersion": "v1", "kind": "List", "items": [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}]}"""
        );
        var refusal = await Assert.ThrowsAsync<ClusterException>(() => RunAsync());
        Assert.Contains("a.yaml, line 7: kind: the cluster has no kind Deploymnt in apps/v1", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("b.json, line 1: items[0]: ConfigMap a is also in", refusal.Message, StringComparison.Ordinal);
        Assert.Null(await Maps.FindAsync("default", "a", Cancel));
        Assert.Contains(
            "does not exist",
            Assert.Throws<ClusterException>(() => ManifestFiles.Read([Path.Combine(_folder.Path, "gone")])).Message,
            StringComparison.Ordinal
        );
    }

    private static string Map(string name, string value) =>
        $"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}}}\ndata: {{k: '{value}'}}\n";

    private void Write(string name, string text)
    {
        var path = Path.Combine(_folder.Path, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    private async Task<IEnumerable<string>> RunAsync(bool dryRun = false, bool prune = false)
    {
        var set = new ManifestSet(_api, ManifestFiles.Read([_folder.Path]), _steps, TimeProvider.System) { PrunesData = prune };
        return from change in await set.RunAsync(dryRun, Cancel) where change.Action != ManifestAction.Unchanged select change.ToString();
    }
}
