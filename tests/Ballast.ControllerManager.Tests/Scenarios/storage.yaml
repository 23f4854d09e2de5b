.anchors:
- &volume {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, persistentVolumeReclaimPolicy: Retain, storageClassName: ""}
- &claim {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, storageClassName: ""}
- &bound {status: {phase: Bound}}
- &disk
  create persistentvolumes/disk: {spec: {<<: *volume, csi: {driver: d, volumeHandle: h}, claimRef: {namespace: $NS, name: data}}}
- &data
  create persistentvolumeclaims/data: {<<: *bound, spec: {<<: *claim, volumeName: disk}}
- &user {containers: [{name: app, volumeMounts: [{name: v, mountPath: /v}]}], volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]}
- &node {metadata: {annotations: {volumes.kubernetes.io/controller-managed-attach-detach: "true"}}, spec: {}}

Each claim gets one volume, and no volume is lost:
  controllers: [persistentvolume-binder]
  given:
  - create persistentvolumes/a: {spec: *volume}
  - create persistentvolumes/b: {spec: *volume}
  - create persistentvolumes/c: {spec: *volume}
  - create persistentvolumeclaims/one: {spec: *claim}
  - create persistentvolumeclaims/two: {spec: *claim}
  steps:
  - until persistentvolumeclaims: [*bound, *bound]
  - delete persistentvolumeclaims/two:
  outcome:
  - until persistentvolumes:
    - {spec: {claimRef: {name: one}}, status: {phase: Bound}}
    - {spec: {claimRef: {name: two}}, status: {phase: Released}}
    - {spec: {claimRef: null}, status: {phase: Available}}
  reports:
  - pv_collector_bound_pv_count{storage_class=""} 1
  - pv_collector_unbound_pv_count{storage_class=""} 2

A claim gets the default class, and a volume from its provisioner:
  controllers: [persistentvolume-binder]
  given:
  - create persistentvolumeclaims/one: {spec: {<<: *claim, storageClassName: null}}
  - create storageclasses/fast: {metadata: {annotations: {storageclass.kubernetes.io/is-default-class: "true"}}, provisioner: example.com/disks}
  steps:
  - until persistentvolumeclaims/one: {metadata: {annotations: {volume.kubernetes.io/storage-provisioner: example.com/disks}}}
  - create persistentvolumes/a: {spec: {<<: *volume, storageClassName: fast, claimRef: {namespace: $NS, name: one}}}
  outcome:
  - until persistentvolumeclaims: [*bound]
  reports:
  - retroactive_storageclass_total 1
  - volume_operation_total_seconds_count{plugin_name="example.com/disks",operation_name="provision"} 1

A released volume is recycled:
  controllers: [persistentvolume-binder]
  tick: 2s
  given:
  - create persistentvolumes/nfs:
      metadata: {annotations: {pv.kubernetes.io/bound-by-controller: "yes"}}
      spec: {<<: *volume, persistentVolumeReclaimPolicy: Recycle, nfs: {server: s, path: /p}, claimRef: {namespace: $NS, name: gone, uid: gone}}
  steps:
  - until pods/recycler-for-nfs: {spec: {volumes: [{nfs: {path: /p}}]}}
  - until persistentvolumes/nfs: {status: {phase: Released}}
  - patch pods/recycler-for-nfs/status: {status: {phase: Succeeded}}
  outcome:
  - until persistentvolumes/nfs: {spec: {claimRef: null}, status: {phase: Available}}
  - until pods: []
  reports: [Normal VolumeRecycled]

A volume follows its pod from a node that is out of service:
  controllers: [attachdetach]
  tick: 1s
  given: [*disk, *data, create nodes/a: *node, create nodes/b: *node, create pods/first: {spec: {<<: *user, nodeName: a}}]
  steps:
  - until volumeattachments: [{spec: {nodeName: a}}]
  - patch volumeattachments[]/status: {status: {attached: true}}
  - until nodes/a: {status: {volumesAttached: [{}]}}
  - patch nodes/a/status: {status: {volumesInUse: [kubernetes.io/csi/d^h]}}
  - patch nodes/a: {spec: {taints: [{key: node.kubernetes.io/out-of-service, effect: NoExecute}]}}
  - delete pods/first: {gracePeriodSeconds: 0}
  - create pods/second: {spec: {<<: *user, nodeName: b}}
  outcome:
  - until volumeattachments: [{spec: {nodeName: b}}]
  - until nodes/a: {status: {volumesAttached: []}}
  reports:
  - attach_detach_controller_attachdetach_controller_forced_detaches{reason="out-of-service"} 1
  - storage_operation_duration_seconds_count{volume_plugin="kubernetes.io/csi:d",operation_name="volume_attach",status="success",migrated="false"} 1
  # This attachment has no finalizer, as with a driver that has nothing to attach.
  - storage_operation_duration_seconds_count{volume_plugin="kubernetes.io/csi:d",operation_name="volume_detach",status="success",migrated="false"} 1
  - storage_count_attachable_volumes_in_use{node="b",volume_plugin="kubernetes.io/csi:d"} 1

Without forced detaches a lost node keeps its volume:
  controllers: [attachdetach, podcertificaterequest-cleaner-controller]
  disableForceDetach: true
  tick: 2m
  given:
  - *disk
  - create nodes/a: {<<: *node, status: {volumesInUse: [kubernetes.io/csi/d^h]}}
  - create volumeattachments/disk: {spec: {attacher: d, nodeName: a, source: {persistentVolumeName: disk}}, status: {attached: true}}
  - create podcertificaterequests/expires-after-15-minutes: {spec: {}}
  outcome:
  - until podcertificaterequests: []
  - until volumeattachments: [{}]

A claim that grows is handed to the resizer:
  controllers: [persistentvolume-expander]
  given:
  - create persistentvolumeclaims/data as CLAIM:
      spec: {<<: *claim, volumeName: disk, resources: {requests: {storage: 2Gi}}}
      status: {phase: Bound, capacity: {storage: 1Gi}}
  - create persistentvolumes/disk: {spec: {<<: *volume, gcePersistentDisk: {pdName: d}, claimRef: {namespace: $NS, name: data, uid: $CLAIM}}}
  outcome: [until persistentvolumeclaims/data: {metadata: {annotations: {volume.kubernetes.io/storage-resizer: pd.csi.storage.gke.io}}}]

What nobody uses loses its protection:
  controllers: [pv-protection, pvc-protection, volumeattributesclass-protection-controller]
  given: [*disk, *data, create volumeattributesclasses/fast: {driverName: d, parameters: {iops: "9"}}]
  steps:
  - until persistentvolumes/disk: &protected {metadata: {finalizers: [kubernetes.io/*]}}
  - until persistentvolumeclaims/data: *protected
  - until volumeattributesclasses/fast: *protected
  - delete persistentvolumes:
  - delete persistentvolumeclaims:
  - delete volumeattributesclasses:
  outcome: [until persistentvolumes: [], until persistentvolumeclaims: [], until volumeattributesclasses: []]

An ephemeral volume gets one claim:
  controllers: [ephemeral-volume]
  given: [create pods/web: {spec: {volumes: [{name: tmp, ephemeral: {volumeClaimTemplate: {spec: *claim}}}]}}]
  outcome: [until persistentvolumeclaims: [{metadata: {name: web-tmp}}]]

Pods that need a volume labelled differently are warned:
  onlyHere: it expects only events and metrics
  controllers: [selinux-warning-controller]
  given:
  - *disk
  - create csidrivers/d: {spec: {seLinuxMount: true}}
  # If it counted, it would be named in place of the next.
  - create pods/done: {spec: {<<: *user, securityContext: {seLinuxOptions: {level: "s0:c1"}}}, status: {phase: Succeeded}}
  - create pods/one: {spec: {<<: *user, securityContext: {seLinuxOptions: {level: "s0:c1"}}}}
  - create pods/two: {spec: {<<: *user, securityContext: {seLinuxOptions: {level: "s0:c2"}}}}
  - create pods/old: {spec: {<<: *user, securityContext: {seLinuxChangePolicy: Recursive}}}
  reports:
  - Normal SELinuxLabelConflict SELinuxLabel ":::s0:c1" conflicts with pod two
  - Normal SELinuxChangePolicyConflict SELinuxChangePolicy "MountOption" conflicts with pod old
  - selinux_warning_controller_selinux_volume_conflict{property="SELinuxLabel",pod1_namespace="default",pod1_name="two",pod1_value=":::s0:c2",pod2_namespace="default",pod2_name="one",pod2_value=":::s0:c1"} 1

A pod has one ResourceClaim, until it has finished:
  controllers: [resourceclaim-controller]
  given:
  - create resourceclaimtemplates/gpu: {spec: {spec: {devices: {}}}}
  - create pods/trainer as POD: {spec: {resourceClaims: [{name: gpu, resourceClaimTemplateName: gpu}]}}
  steps:
  - until pods/trainer: {status: {resourceClaimStatuses: [{}]}}
  - patch resourceclaims[]: {metadata: {finalizers: [resource.kubernetes.io/delete-protection]}}
  - patch resourceclaims[]/status: {status: {allocation: {}, reservedFor: [{resource: pods, name: trainer, uid: $POD}]}}
  - patch pods/trainer/status: {status: {phase: Succeeded}}
  outcome: [until resourceclaims: []]

A DeviceTaintRule evicts after a dry run:
  controllers: [device-taint-eviction-controller]
  tick: 5s
  given:
  - create pods/trainer as POD: {spec: {nodeName: a, resourceClaims: [{name: gpu, resourceClaimName: gpu}]}}
  - create resourceclaims/gpu:
      spec: {}
      status:
        allocation: {devices: {results: [{driver: d, pool: a, device: gpu-0, request: r}]}}
        reservedFor: [{resource: pods, name: trainer, uid: $POD}]
  - create devicetaintrules/elsewhere: {spec: {deviceSelector: {pool: b}, taint: {key: broken, effect: NoExecute}}}
  - create devicetaintrules/broken: {spec: {deviceSelector: {driver: d, pool: a}, taint: {key: broken, effect: None}}}
  steps:
  - until devicetaintrules/broken: {status: {conditions: [{message: 1 pod(s) in 1 namespace(s) would be evicted*}]}}
  - until pods/trainer: {metadata: {deletionTimestamp: null}}
  - patch devicetaintrules/broken: {spec: {taint: {effect: NoExecute}}}
  outcome:
  - until pods/trainer: {metadata: {deletionTimestamp: 2*}, status: {conditions: [{reason: DeletionByDeviceTaintManager}]}}
  - until devicetaintrules/broken: {status: {conditions: [{type: EvictionInProgress, status: "False", reason: Completed}]}}
  reports: [device_taint_eviction_controller_pod_deletions_total 1]

A local volume is provisioned once, and its data goes with its claim:
  onlyHere: upstream has no such controller
  controllers: [persistentvolume-binder, local-path-provisioner]
  given:
  - create nodes/a: *node
  - create storageclasses/local: {provisioner: ballast.dev/local-path, volumeBindingMode: WaitForFirstConsumer}
  - create persistentvolumeclaims/data as CLAIM:
      metadata: {annotations: {volume.kubernetes.io/selected-node: a}}
      spec: {<<: *claim, storageClassName: local}
  steps:
  - until persistentvolumeclaims/data: *bound
  - delete persistentvolumeclaims/data:
  outcome:
  - until persistentvolumes: []
  - until nodes/a: {metadata: {annotations: {delete.local-path.ballast.dev/pvc-$CLAIM: "true"}}}

A bound claim says whether a pod needs it:
  onlyHere: it needs 1.37
  controllers: [pvc-unused]
  given: [*disk, *data]
  steps:
  - until persistentvolumeclaims/data: {status: {conditions: [{type: Unused, status: "True"}]}}
  - create pods/user: {spec: *user}
  - until persistentvolumeclaims/data: {status: {conditions: [{type: Unused, status: "False", reason: PodUsingPVC}]}}
  - patch pods/user/status: {status: {phase: Succeeded}}
  outcome:
  - until persistentvolumeclaims/data: {status: {conditions: [{type: Unused, status: "True", reason: NoPodsUsingPVC}]}}

Two volumes that name one disk are attached to one node at a time:
  once: true
  controllers: [attachdetach]
  given:
  - create nodes/a: *node
  - create nodes/b: *node
  - create persistentvolumeclaims/data as DATA: {<<: *bound, spec: {<<: *claim, volumeName: disk}}
  - create persistentvolumeclaims/again as AGAIN: {<<: *bound, spec: {<<: *claim, volumeName: imported}}
  - create persistentvolumeclaims/other as OTHER: {<<: *bound, spec: {<<: *claim, volumeName: other}}
  - create persistentvolumes/disk:
      spec: {<<: *volume, csi: {driver: d, volumeHandle: h}, claimRef: {namespace: $NS, name: data, uid: $DATA}}
  - create persistentvolumes/imported:
      spec: {<<: *volume, csi: {driver: d, volumeHandle: h}, claimRef: {namespace: $NS, name: again, uid: $AGAIN}}
  - create persistentvolumes/other:
      spec: {<<: *volume, csi: {driver: d, volumeHandle: other}, claimRef: {namespace: $NS, name: other, uid: $OTHER}}
  - create pods/first: {spec: {<<: *user, nodeName: a}}
  steps:
  - until volumeattachments: [{spec: {nodeName: a}}]
  - patch volumeattachments[]/status: {status: {attached: true}}
  - until nodes/a: {status: {volumesAttached: [{}]}}
  - create pods/second:
      spec:
        <<: *user
        nodeName: b
        volumes: [{name: v, persistentVolumeClaim: {claimName: again}}, {name: w, persistentVolumeClaim: {claimName: other}}]
  - until volumeattachments: [{spec: {nodeName: a}}, &beside {spec: {source: {persistentVolumeName: other}}}]
  - delete pods/first: {gracePeriodSeconds: 0}
  outcome: [until volumeattachments: [*beside, {spec: {nodeName: b}}]]
  reports: [Warning FailedAttachVolume Multi-Attach error for volume "imported"]

An attachment goes when its driver needs none any more:
  once: true
  controllers: [attachdetach]
  given:
  - *disk
  - *data
  - create nodes/a: *node
  - create pods/first: {spec: {<<: *user, nodeName: a}}
  steps:
  - until volumeattachments: [{}]
  - patch volumeattachments[]/status: {status: {attached: true}}
  - until nodes/a: {status: {volumesAttached: [{}]}}
  - create csidrivers/d: {spec: {attachRequired: false}}
  outcome: [until volumeattachments: []]
  onlyHere: upstream notices the driver only at its next periodic sync

The claim for an extended resource goes when its pod has finished:
  onlyHere: its objects lack what the scheduler would have written
  controllers: [resourceclaim-controller]
  given:
  - create pods/trainer as POD: {spec: {nodeName: a}, status: {extendedResourceClaimStatus: {resourceClaimName: gpu}}}
  - create resourceclaims/gpu:
      metadata:
        annotations: {resource.kubernetes.io/extended-resource-claim: "true"}
        finalizers: [resource.kubernetes.io/delete-protection]
        ownerReferences: [{apiVersion: v1, kind: Pod, name: trainer, uid: $POD, controller: true}]
      spec: {}
      status: {allocation: {}, reservedFor: [{resource: pods, name: trainer, uid: $POD}]}
  - create resourceclaims/stale: {spec: {}, status: {allocation: {}, reservedFor: [{resource: pods, name: gone, uid: gone}]}}
  steps:
  - until resourceclaims/stale: {status: {reservedFor: []}} # by now the other has had its first look too
  - patch pods/trainer/status: {status: {phase: Succeeded}}
  outcome: [until resourceclaims: [metadata: {name: stale}]]
