# A driver with the mounts that CSI drivers have, and a pod that uses it. The driver borrows Node.js from the node.
apiVersion: v1
kind: Pod
metadata: {name: driver}
spec:
  nodeName: NODE
  terminationGracePeriodSeconds: 1
  tolerations: [{operator: Exists}]
  containers:
  - name: driver
    image: localhost/busybox:1
    command: [sh, -c, ln -s usr/lib usr/lib64 /; exec /usr/bin/node /source/driver.mjs]
    securityContext: {privileged: true}
    volumeMounts:
    - {name: usr, mountPath: /usr}
    - {name: source, mountPath: /source}
    - {name: socket, mountPath: /csi}
    - {name: registry, mountPath: /registration}
    - {name: pods, mountPath: /var/lib/kubelet/pods, mountPropagation: Bidirectional}
    - {name: plugins, mountPath: /var/lib/kubelet/plugins, mountPropagation: Bidirectional}
  volumes:
  - {name: usr, hostPath: {path: /usr}}
  - {name: source, configMap: {name: driver}}
  - {name: socket, hostPath: {path: /var/lib/kubelet/plugins/disks, type: DirectoryOrCreate}}
  - {name: registry, hostPath: {path: /var/lib/kubelet/plugins_registry, type: Directory}}
  - {name: pods, hostPath: {path: /var/lib/kubelet/pods, type: DirectoryOrCreate}}
  - {name: plugins, hostPath: {path: /var/lib/kubelet/plugins, type: Directory}}
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: disks.test}
spec: {podInfoOnMount: true, storageCapacity: true, fsGroupPolicy: File}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: sidecars}
rules:
- {apiGroups: [""], resources: [nodes, pods, persistentvolumeclaims], verbs: [get, list]}
- {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [""], resources: [persistentvolumeclaims/status], verbs: [get, patch]}
- {apiGroups: [storage.k8s.io], resources: [volumeattachments, volumeattachments/status], verbs: [get, patch]}
- {apiGroups: [storage.k8s.io], resources: [csistoragecapacities], verbs: [create]}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: disks}
provisioner: disks.test
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {storageClassName: disks, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: user}
spec:
  tolerations: [{operator: Exists}]
  terminationGracePeriodSeconds: 1
  securityContext: {fsGroup: 2000}
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  containers: [{name: app, image: "localhost/busybox:1", command: [sleep, "1000"], volumeMounts: [{name: data, mountPath: /data}]}]
