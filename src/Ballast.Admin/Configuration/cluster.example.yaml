## A cluster for "ballast apply -f". "ballast up -f" runs it on this machine.
## A line with one # is a setting that you can turn on.
##
## For your editor: ballast config schema > cluster.schema.json, and begin this file with
## "# yaml-language-server: $schema=cluster.schema.json".
name: prod

## How the hosts are reached. What is left out comes from ~/.ssh/config.
# ssh:
#   user: ops
#   port: 22
#   jumpHost: bastion.example.com
#   identityFile: ~/.ssh/prod

## Roles: control-plane, worker (the default), witness (a third vote beside two control planes),
## etcd (takes etcd off the control planes). A name defaults to the machine's host name.
hosts:
  - {address: 10.0.0.11, role: control-plane, zone: a}
  - {address: 10.0.0.12, role: control-plane, zone: b}
  - {address: 10.0.0.13, role: control-plane, zone: c}
  - {address: 10.0.0.21, zone: a}
  - {address: 10.0.0.22, zone: b}
#   - address: 10.0.0.23
#     name: gpu-1
#     labels: {disk: ssd}
#     taints: ["gpu=true:NoSchedule"]
#     certSANs: [203.0.113.5]
#     ssh: {host: 203.0.113.5, user: root}

## The endpoint of the API: a free address of the control planes' subnet, which they hold themselves.
virtualAddress: 10.0.0.10
## A name for that address. Without virtualAddress: a name for all control planes, or your load balancer.
# controlPlaneEndpoint: api.example.com:6443

## Across routers, the virtual address and the pool are announced by BGP. Each host peers with the routers of its zone.
# bgp:
#   asn: 64512
#   bfd: true
#   peers:
#   - {address: 10.0.0.1, asn: 64500, multihop: false, passwordFile: bgp-password}

# kubernetesVersion: "1.36"

# networks:
#   pods: 10.244.0.0/16
#   services: 10.96.0.0/12
#   dnsDomain: cluster.local
#   encryption: none

## Each node answers its pods' DNS queries, and follows changes at once. With coreDNS, that image does instead.
# dns:
#   forwarders: [10.0.0.2, 10.0.0.3]
#   stubZones: {corp.example.com: [10.1.0.53]}
#   hosts: {git.example.com: 10.0.0.5}
#   rewrites: {api.example.com: api.shop.svc.cluster.local}
#   cache: {size: 10000, maxTTL: 30s}
#   coreDNS: registry.example.com/coredns/coredns:v1.13.1

## Without a pool, Services of type LoadBalancer get the nodes' addresses. Turn this off for MetalLB or a cloud.
# loadBalancerServices:
#   enabled: true
#   pool: [10.0.0.200-10.0.0.220]

## A virtual address moves after 700ms without a heartbeat. Allow more if your virtual machines pause, as at a snapshot.
# virtualAddressGracePeriod: 3s

## The stateless pods of a node that nobody reaches are replaced within seconds. A cluster of an earlier release has to be told.
# evictDeadNodes: true

## Pods with the label ballast.dev/fencing=true leave a lost node within 30 s, even a StatefulSet's. Its watchdog sees to it that they stop.
## {command: NAME} or {webhook: URL} powers the machine off instead.
# fencing: true

## Files are on this machine, relative to this file.
# registries:
#   registry.example.com:
#     mirrors: ["https://mirror.example.com:5000"]
#     caFile: registry-ca.crt
#     username: ci
#     passwordFile: registry-password

## Backups are on. Without a target they are kept on every control plane.
# backups:
#   enabled: true
#   schedule: "0 * * * *"
#   keep: 28
#   target: s3://bucket/prod
#   s3CredentialsFile: s3-credentials
#   keyFile: backup.key
#   changeLog: {maxAge: 168h, maxSize: 2Gi}
#   volumes: true

## Prometheus and Alertmanager on two control planes. Alerts go to a webhook, by mail, or both; the heartbeat is called every minute.
## webhookFile and heartbeatFile keep a URL out of this file. configFile, Alertmanager's own configuration, replaces all three.
# monitoring:
#   alerts:
#     webhook: https://pager.example.com/hook
#     mail: {to: ops@example.com, from: prod@example.com, smarthost: "smtp.example.com:587", username: ops, passwordFile: smtp-password}
#     heartbeat: https://pager.example.com/heartbeat
#   docsURL: https://wiki.example.com/ballast

## Files and folders. Their objects are applied, and deleted when they leave this list or those files.
# manifests: [namespaces.yaml, apps/]

## Releases of Helm, in this order. A chart is in a registry, in a repo, or an archive or folder here. They need helm on this machine.
# charts:
#   - {name: shop, chart: oci://registry.example.com/charts/shop, version: 1.4.2, namespace: shop, valuesFile: shop.yaml}
#   - {name: blog, chart: blog, repo: "https://charts.example.com", version: 2.0.1, values: {replicaCount: 2}, timeout: 10m}

## Archives as "docker save" writes them. Every node gets their images.
# images: [images/shop.tar]

## Every node gets these packages of its distribution.
# packages: [open-iscsi, nfs-common]

## No node is drained until these hold.
# healthChecks:
#   - {apiVersion: ceph.rook.io/v1, kind: CephCluster, condition: "status.ceph.health == 'HEALTH_OK'", timeout: 1h, stableFor: 90s}

## Traefik, in two zones, behind an address of the pool.
# ingress:
#   enabled: true
#   image: registry.example.com/traefik:v3.7.9
#   address: 10.0.0.200

## An audit log, verified kubelets and short-lived tokens, as the CIS benchmark asks. "ballast doctor --cis" checks it.
# profile: cis

# encryptSecrets: true
# keyAlgorithm: ECDSA-P256
# allowEvenEtcd: false
# etcdSelfRepair: true

## kubeadm's documents say the rest: ClusterConfiguration, KubeletConfiguration, KubeProxyConfiguration,
## and InitConfiguration or JoinConfiguration with what all hosts share.
# ---
# apiVersion: kubeadm.k8s.io/v1beta4
# kind: ClusterConfiguration
# apiServer:
#   extraArgs:
#     - {name: event-ttl, value: 6h}
