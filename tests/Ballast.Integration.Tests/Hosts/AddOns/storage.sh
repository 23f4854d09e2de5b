# storage.sh NAMESPACE NODE
# Takes a CSI volume through its life. It makes the sidecars' requests, in their order and with their permissions.
set -eEx
cd "$(dirname "$0")"
ns=$1 node=$2
k() { kubectl -n "$ns" "$@"; }
sidecar() { k --as="system:serviceaccount:$ns:sidecars" "$@"; }
await() { k wait --timeout=120s "$1" --for="$2"; }
uid() { sidecar get "$1" -o 'jsonpath={.metadata.uid}'; }
trap 'k events; k logs driver' ERR

k create configmap driver --from-file=driver.mjs
sed "s/NODE/$node/" storage.yaml | k create -f -
k create clusterrolebinding sidecars --clusterrole=sidecars --serviceaccount="$ns:sidecars"

# What the sidecars read about a node.
await csinode/$node 'jsonpath={.spec.drivers[0].nodeID}=instance-1'
await csinode/$node 'jsonpath={.spec.drivers[0].topologyKeys[0]}=disks.test/rack'
sidecar get nodes -l disks.test/rack=a -o 'jsonpath={..annotations.csi\.volume\.kubernetes\.io/nodeid}' | grep -x '{"disks.test":"instance-1"}'

# external-provisioner. The pod is not scheduled until some node has room.
await pod/user condition=PodScheduled=false
sidecar create -f - <<END
apiVersion: storage.k8s.io/v1
kind: CSIStorageCapacity
metadata: {generateName: csisc-, ownerReferences: [{apiVersion: v1, kind: Pod, name: driver, uid: $(uid pod/driver), controller: true}]}
storageClassName: disks
nodeTopology: {matchLabels: {disks.test/rack: a}}
capacity: 1Gi
END
await pvc/data 'jsonpath={.metadata.annotations.volume\.kubernetes\.io/selected-node}'=$node
await pvc/data 'jsonpath={.metadata.annotations.volume\.kubernetes\.io/storage-provisioner}=disks.test'
sidecar create -f - <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk, annotations: {pv.kubernetes.io/provisioned-by: disks.test}}
spec:
  storageClassName: disks
  persistentVolumeReclaimPolicy: Delete
  capacity: {storage: 1Mi}
  accessModes: [ReadWriteOnce]
  csi: {driver: disks.test, volumeHandle: disk-1}
  claimRef: {apiVersion: v1, kind: PersistentVolumeClaim, namespace: $ns, name: data, uid: $(uid pvc/data)}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: disks.test/rack, operator: In, values: [a]}]}]}}
END

# external-attacher
attachment=volumeattachment/csi-$(printf disk-1disks.test$node | sha256sum | cut -c-64)
await $attachment create
sidecar patch $attachment --type=json -p '[{op: test, path: /metadata/finalizers, value: null},
  {op: add, path: /metadata/finalizers, value: [external-attacher/disks-test]}]'
sidecar patch $attachment --type=merge --subresource=status -p 'status: {attached: true}'
await pod/user condition=Ready
k exec user -- grep '^disk-1 /data .*size=1024k' /proc/mounts
k exec user -- stat -c %g /data | grep -x 2000

# external-resizer. The label only spares the minute until the kubelet looks again.
k patch pvc/data -p 'spec: {resources: {requests: {storage: 2Mi}}}'
sidecar patch pvc/data --subresource=status -p 'status: {conditions: [{type: Resizing, status: "True"}],
  allocatedResources: {storage: 2Mi}, allocatedResourceStatuses: {storage: ControllerResizeInProgress}}'
sidecar patch pv/disk -p '{"metadata": {"annotations": {"volume.alpha.kubernetes.io/pre-resize-capacity": "1Mi"}},
  "spec": {"capacity": {"storage": "2Mi"}}}'
sidecar patch pvc/data --subresource=status -p 'status: {conditions: [{type: FileSystemResizePending, status: "True"}],
  allocatedResourceStatuses: {storage: NodeResizePending}}'
k label pod/user look=now
await pvc/data 'jsonpath={.status.capacity.storage}=2Mi'
test -z "$(k get pvc/data -o 'jsonpath={.status.conditions[?(@.type!="Unused")]}{.status.allocatedResourceStatuses}')"
k exec user -- grep '^disk-1 /data .*size=2048k' /proc/mounts

# And back: the attacher is asked only after the node has let go, and the provisioner after the claim is gone.
k delete pod/user pvc/data
await $attachment 'jsonpath={.metadata.deletionTimestamp}'
k logs driver | xargs | grep 'NodeStageVolume NodePublishVolume NodeExpandVolume NodeUnpublishVolume NodeUnstageVolume$'
sidecar patch $attachment --type=merge -p 'metadata: {finalizers: null}'
await $attachment delete
await pv/disk 'jsonpath={.status.phase}=Released'
sidecar delete pv/disk --timeout=120s
