discovery lists a definition that was just created:
  - {post: $crds, from: definition}
  - {get: /apis/$NS.example.com/v1, has: {resources: [{name: things}]}}
nothing is created under a terminating definition:
  - define: {}
  - {post: $things, body: {metadata: {name: held, finalizers: [a.io/a]}}}
  - {delete: $crd}
  - {await: $things/held, has: {metadata: {deletionGracePeriodSeconds: 0}}}
  - {apply: $things/t, by: a, body: {metadata: {name: t}}, code: 403}
  - {post: $things, body: {metadata: {name: t}}, code: 403}
  - {patch: $things/held, body: {metadata: {finalizers: null}}}
a status is written although the spec is now required:
  - define: {subresources: {status: {}}}
  - {post: $things, body: {metadata: {name: t}}}
  - define: {subresources: {status: {}}, schema: {openAPIV3Schema: {required: [spec]}}}
  - {patch: $things/t/status, body: {status: {ready: true}}}
the fields of a scale are checked:
  - define: {subresources: {status: {}, scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size, labelSelectorPath: .status.pods}}}
  - {post: $things, body: {metadata: {name: t}, spec: {size: many}}, code: 422}
  - {post: $things, body: {metadata: {name: t}}}
  - {patch: $things/t/status, body: {status: {size: -1}}, code: 422}
  - {patch: $things/t/status, body: {status: {pods: {app: web}}}, code: 422}
  - {get: $things/t/scale, code: 500}
  - {patch: $things/t/scale, body: {}, code: 400}
  - {patch: $things/t/scale, body: {spec: {replicas: 0}}}
  - {get: $things/t/scale}
