# TypedClientTests.Every_verb covers the life cycles of CSIDrivers, CSINodes, CSIStorageCapacities, StorageClasses and VolumeAttachments.

A volume and its claim are bound, take a status, and go:
- create persistentvolumes/$NS:
    metadata: &own {labels: {of: $NS}}
    spec: {storageClassName: $NS, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], csi: {driver: example.com, volumeHandle: h}}
- create persistentvolumeclaims/data: {spec: {storageClassName: $NS, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
- until persistentvolumeclaims/data/status: {status: {phase: Bound}}
- until persistentvolumes/$NS/status: {status: {phase: Bound}}
- patch persistentvolumeclaims/data/status: &patched {status: {conditions: [{type: Patched, status: "True"}]}}
- until persistentvolumeclaims: [*patched]
- update persistentvolumeclaims/data/status: &updated {status: {conditions: [{type: Updated, status: "True"}]}}
- until persistentvolumeclaims: [*updated]
- patch persistentvolumes/$NS/status: {status: {reason: Patched}}
- update persistentvolumes/$NS/status: {status: {message: updated}}
- until persistentvolumes[of=$NS]: [{status: {reason: Patched, message: updated}}]
- delete persistentvolumeclaims:
- delete persistentvolumes[of=$NS]:
- until persistentvolumeclaims: []
- until persistentvolumes/$NS:

An attachment takes a status, a VolumeAttributesClass goes, and a pod may name a CSI driver:
- create volumeattachments/$NS: {spec: {attacher: example.com, nodeName: elsewhere, source: {persistentVolumeName: none}}}
- patch volumeattachments/$NS/status: {status: {attached: true}}
- until volumeattachments/$NS/status: {status: {attached: true}}
- update volumeattachments/$NS/status: {status: {attached: false}}
- until volumeattachments/$NS/status: {status: {attached: false}}
- delete volumeattachments/$NS:
- create volumeattributesclasses/$NS: {driverName: example.com, parameters: {iops: "1"}}
- update volumeattributesclasses/$NS: {metadata: *own}
- delete volumeattributesclasses[of=$NS]:
- until volumeattributesclasses/$NS:
- create pods/inline: &inline {spec: {containers: [{name: app, image: "app:1"}], volumes: [{name: v, csi: {driver: example.com}}]}}
- patch pods/inline: {metadata: *own}
- until pods[of=$NS]: [*inline]
- delete pods/inline:

Immutable ConfigMaps and Secrets keep their data:
- create configmaps/fixed: {data: {a: AAAA}}
- update configmaps/fixed: {data: {a: BBBB}, immutable: true}
- update configmaps/fixed fails with immutable: {data: {a: CCCC}}
- update configmaps/fixed fails with immutable: {immutable: false}
- update configmaps/fixed: {metadata: *own}
- delete configmaps/fixed:
- create secrets/fixed: {data: {a: AAAA}}
- update secrets/fixed: {data: {a: BBBB}, immutable: true}
- update secrets/fixed fails with immutable: {data: {a: CCCC}}
- update secrets/fixed fails with immutable: {immutable: false}
- update secrets/fixed: {metadata: *own}
- delete secrets/fixed:
