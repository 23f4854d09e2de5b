using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>
/// ceph-csi's node plugin, and the claim <c>records</c> on a static volume of a <see cref="CephServer"/>. Instead of an image, the
/// machines have its programs in <c>/opt/ceph-csi</c>, with this machine's ceph-fuse, mount and libraries.
/// </summary>
internal static class CephDriver
{
    private const string Name = "cephfs.csi.ceph.com";

    private const string Layer = """
        root=driver/opt/ceph-csi
        mkdir -p $root/bin $root/lib64 driver/etc/tmpfiles.d
        cp "$CEPH_CSI_BIN/cephcsi" "$CEPH_CSI_BIN/csi-node-driver-registrar" $(which ceph-fuse sh mount umount) $root/bin
        cp --parents $(ldd $root/bin/* | awk '/\(0x/ && $(NF-1) ~ /^\// {print $(NF-1)}' | sort -u) $root
        echo 'c /dev/fuse 0666 - - - 10:229' >driver/etc/tmpfiles.d/fuse.conf
        """;

    private const string Mounts =
        "{name: programs, mountPath: /bin, subPath: bin}, {name: programs, mountPath: /usr, subPath: usr}, "
        + "{name: programs, mountPath: /lib, subPath: lib}, {name: programs, mountPath: /lib64, subPath: lib64}, "
        + "{name: socket, mountPath: /csi}";

    /// <summary>For the machines that are added from now on.</summary>
    public static async Task AddProgramsAsync(SshDatacenter laptop)
    {
        await laptop.MustAsync(Layer);
        laptop.Site.Root = $"{laptop.Folder}/driver:{laptop.Site.Root}";
    }

    public static string Manifest(string key) =>
        $$"""
            apiVersion: storage.k8s.io/v1
            kind: CSIDriver
            metadata: {name: {{Name}} }
            spec: {attachRequired: false, fsGroupPolicy: File}
            ---
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: ceph-csi, namespace: kube-system}
            data: {config.json: '[{"clusterID": "router", "monitors": ["{{RoutedNetwork.Router}}"]}]'}
            ---
            apiVersion: v1
            kind: ServiceAccount
            metadata: {name: ceph-csi, namespace: kube-system}
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: {name: ceph-csi}
            rules: [{apiGroups: [""], resources: [nodes], verbs: [get]}]
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: {name: ceph-csi}
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ceph-csi}
            subjects: [{kind: ServiceAccount, name: ceph-csi, namespace: kube-system}]
            ---
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: {name: ceph-csi, namespace: kube-system}
            spec:
              selector: {matchLabels: {app: ceph-csi} }
              template:
                metadata: {labels: {app: ceph-csi} }
                spec:
                  serviceAccountName: ceph-csi
                  priorityClassName: system-node-critical
                  hostNetwork: true
                  hostPID: true
                  containers:
                  - name: plugin
                    image: {{ContainerCluster.Image}}
                    command: [cephcsi, --type=cephfs, --drivername={{Name}}, --nodeserver, --nodeid=$(NODE),
                      "--endpoint=unix:///csi/csi.sock", --v=5]
                    env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName} } }]
                    securityContext: {privileged: true}
                    volumeMounts: [{{Mounts}},
                      {name: config, mountPath: /etc/ceph-csi-config},
                      {name: keys, mountPath: /tmp/csi/keys},
                      {name: utab, mountPath: /run/mount},
                      {name: mountinfo, mountPath: /csi/mountinfo},
                      {name: pods, mountPath: /var/lib/kubelet/pods, mountPropagation: Bidirectional},
                      {name: plugins, mountPath: /var/lib/kubelet/plugins, mountPropagation: Bidirectional}]
                  - name: registrar
                    image: {{ContainerCluster.Image}}
                    command: [csi-node-driver-registrar, --csi-address=/csi/csi.sock,
                      --kubelet-registration-path=/var/lib/kubelet/plugins/{{Name}}/csi.sock]
                    volumeMounts: [{{Mounts}}, {name: registry, mountPath: /registration}]
                  volumes:
                  - {name: programs, hostPath: {path: /opt/ceph-csi} }
                  - {name: config, configMap: {name: ceph-csi} }
                  - {name: keys, emptyDir: {medium: Memory} }
                  - {name: utab, hostPath: {path: /run/mount, type: DirectoryOrCreate} }
                  - {name: socket, hostPath: {path: /var/lib/kubelet/plugins/{{Name}}, type: DirectoryOrCreate} }
                  - {name: mountinfo, hostPath: {path: /var/lib/kubelet/plugins/{{Name}}/mountinfo, type: DirectoryOrCreate} }
                  - {name: pods, hostPath: {path: /var/lib/kubelet/pods, type: DirectoryOrCreate} }
                  - {name: plugins, hostPath: {path: /var/lib/kubelet/plugins, type: Directory} }
                  - {name: registry, hostPath: {path: /var/lib/kubelet/plugins_registry, type: Directory} }
            ---
            apiVersion: v1
            kind: Secret
            metadata: {name: ceph-csi, namespace: kube-system}
            stringData: {userID: writer, userKey: "{{key}}"}
            ---
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: records}
            spec:
              accessModes: [ReadWriteOnce]
              capacity: {storage: 1Gi}
              csi:
                driver: {{Name}}
                volumeHandle: records
                nodeStageSecretRef: {name: ceph-csi, namespace: kube-system}
                volumeAttributes: {clusterID: router, fsName: {{CephServer.FileSystem}}, staticVolume: "true", rootPath: /, mounter: fuse}
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: records}
            spec: {storageClassName: "", volumeName: records, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi} } }
            """;
}
