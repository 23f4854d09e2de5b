# One budget allows nothing. The other's pods can run on only one node.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: db}
spec: {minAvailable: 2, selector: {matchLabels: {app: db}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: pinned}
spec:
  replicas: 2
  selector: {matchLabels: {app: pinned}}
  template:
    metadata: {labels: {app: pinned}}
    spec:
      nodeSelector: {kubernetes.io/hostname: worker-1}
      containers: [{name: pinned, image: pinned}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: pinned}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: pinned}}}
---
# Its operator would lift this one.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: osd
  ownerReferences: [{apiVersion: ceph.rook.io/v1, kind: CephCluster, name: ceph, uid: ceph}]
spec: {minAvailable: 1, selector: {matchLabels: {app: osd}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: osd}
spec:
  selector: {matchLabels: {app: osd}}
  template:
    metadata: {labels: {app: osd}}
    spec:
      containers: [{name: osd, image: osd}]
---
# 1.36 lets the empty reference pass.
apiVersion: apps/v1
kind: Deployment
metadata: {name: lax}
spec:
  replicas: 0
  selector: {matchLabels: {app: lax}}
  template:
    metadata: {labels: {app: lax}}
    spec:
      containers: [{name: lax, image: lax}]
      volumes: [{name: model, image: {}}]
