using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Applications;

/// <summary>
/// csi-driver-host-path with its sidecars, in the folder that <c>CSI_HOSTPATH_BIN</c> names. They must be built without cgo, and the
/// driver with a version (<c>-X main.version=v1</c>).
/// </summary>
[Trait("Category", "Long")]
public sealed class CsiHostPathTests(ContainerCluster fixture) : ApplicationTest(fixture)
{
    private const string Driver = "hostpath.csi.k8s.io";
    private const string Node = "worker-2";
    private const string SizeAndConditions = "{.status.capacity.storage}{.status.conditions[?(@.type!=\"Unused\")].type}";
    private const string Mount = "volumeMounts: [{name: v, mountPath: /v}]";
    private const string Claim = "securityContext: {fsGroup: 2000}, volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]";

    [Fact]
    public async Task A_claim_is_provisioned_attached_expanded_and_deleted()
    {
        await InstallAsync();
        await ApplyAsync(
            $$"""
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: data}
            spec: {storageClassName: {{Namespace}}, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi} } }
            """
        );

        // Only the driver's topology leads the scheduler to its node.
        await CreatePodAsync("writer", "''", "echo kept >/v/file; sleep 1000", Mount, Claim);
        await ReadyAsync("writer");
        Assert.Equal(Node, await FieldAsync("pod/writer", "{.spec.nodeName}"));
        Assert.Equal("true", await FieldAsync("volumeattachments", "{.items[*].status.attached}"));

        await KubectlAsync("patch", "pvc", "data", "-p", """{"spec":{"resources":{"requests":{"storage":"2Mi"}}}}""");
        await TestCluster.EventuallyAsync(
            async () => await FieldAsync("pvc/data", SizeAndConditions) is not ("1Mi" or "1MiResizing"),
            Timeout,
            "the resizer is done"
        );
        // Otherwise the kubelet looks within a minute.
        await KubectlAsync("annotate", "pod", "writer", "refresh=now");
        await SeenAsync("pvc/data", SizeAndConditions + "{.status.allocatedResourceStatuses.storage}", "2Mi");

        (await Cluster.BallastAsync("component", "kill", $"kubelet@{Node}")).MustSucceed();
        await KubectlAsync("delete", "pod", "writer");
        await SeenAsync("volumeattachments", "{.items[*].metadata.name}", "");
        await CreatePodAsync("reader", "''", "sleep 1000", Mount, Claim);
        await CreatePodAsync("inline", Node, "sleep 1000", Mount, $"volumes: [{{name: v, csi: {{driver: {Driver}}}}}]");
        await ReadyAsync("reader");
        await ReadyAsync("inline");
        Assert.Equal("kept\n2000\n", await KubectlAsync("exec", "reader", "--", "sh", "-c", "cat /v/file; stat -c %g /v/file"));
        Assert.Equal(2, Volumes().Length);

        await KubectlAsync("delete", "pod/reader", "pod/inline", "pvc/data");
        await TestCluster.EventuallyAsync(() => Task.FromResult(Volumes() is []), Timeout, "the driver has deleted both volumes");
        await SeenAsync("pv", $"{{.items[?(@.spec.storageClassName==\"{Namespace}\")].metadata.name}}", "");
        await KubectlAsync("delete", "pod", "driver");
        await SeenAsync($"csinode/{Node}", "{.spec.drivers[*].name}", "");

        string[] Volumes() => Directory.GetDirectories(Path.Combine(Cluster.HostFolder(Node), "var/lib/csi-hostpath-data"));
    }

    /// <summary>The driver refuses calls in an order that CSI forbids.</summary>
    private async Task InstallAsync()
    {
        var programs = Environment.GetEnvironmentVariable("CSI_HOSTPATH_BIN");
        Assert.SkipWhen(
            string.IsNullOrEmpty(programs),
            "set CSI_HOSTPATH_BIN to a folder with hostpathplugin, csi-provisioner, csi-attacher, csi-resizer and csi-node-driver-registrar"
        );
        await AllowPrivilegedAsync();
        await KubectlAsync(
            "create",
            "clusterrolebinding",
            Namespace,
            "--clusterrole=cluster-admin",
            $"--serviceaccount={Namespace}:default"
        );
        const string Socket = "--csi-address=/csi/csi.sock";
        await ApplyAsync(
            $$"""
            apiVersion: storage.k8s.io/v1
            kind: CSIDriver
            metadata: {name: {{Driver}} }
            spec: {volumeLifecycleModes: [Persistent, Ephemeral], podInfoOnMount: true, fsGroupPolicy: File}
            ---
            apiVersion: storage.k8s.io/v1
            kind: StorageClass
            metadata: {name: {{Namespace}} }
            provisioner: {{Driver}}
            allowVolumeExpansion: true
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: driver}
            spec:
              nodeName: {{Node}}
              terminationGracePeriodSeconds: 5
              containers:
              - name: hostpath
                image: {{ContainerCluster.Image}}
                command: [/programs/hostpathplugin, "--endpoint=unix:///csi/csi.sock", --nodeid={{Node}},
                  --enable-attach, --check-volume-lifecycle]
                securityContext: {privileged: true}
                volumeMounts:
                - {name: programs, mountPath: /programs}
                - {name: socket, mountPath: /csi}
                - {name: data, mountPath: /csi-data-dir}
                - {name: pods, mountPath: /var/lib/kubelet/pods, mountPropagation: Bidirectional}
                - {name: plugins, mountPath: /var/lib/kubelet/plugins, mountPropagation: Bidirectional}
              - {{Sidecar(
                "node-driver-registrar",
                $"{Socket}, --kubelet-registration-path=/var/lib/kubelet/plugins/csi-hostpath/csi.sock"
            )}}
              - {{Sidecar("provisioner", Socket)}}
              - {{Sidecar("attacher", Socket)}}
              - {{Sidecar("resizer", Socket)}}
              volumes:
              - {name: programs, hostPath: {path: {{programs}} } }
              - {name: socket, hostPath: {path: /var/lib/kubelet/plugins/csi-hostpath, type: DirectoryOrCreate} }
              - {name: data, hostPath: {path: /var/lib/csi-hostpath-data, type: DirectoryOrCreate} }
              - {name: pods, hostPath: {path: /var/lib/kubelet/pods, type: DirectoryOrCreate} }
              - {name: plugins, hostPath: {path: /var/lib/kubelet/plugins, type: Directory} }
              - {name: registry, hostPath: {path: /var/lib/kubelet/plugins_registry, type: Directory} }
            """
        );
        await SeenAsync($"csinode/{Node}", "{.spec.drivers[*].name}", Driver);

        static string Sidecar(string name, string flags) =>
            $$"""{name: {{name}}, image: "{{ContainerCluster.Image}}", command: [/programs/csi-{{name}}, {{flags}}], volumeMounts: """
            + "[{name: programs, mountPath: /programs}, {name: socket, mountPath: /csi}, {name: registry, mountPath: /registration}]}";
    }
}
