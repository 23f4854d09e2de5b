an update creates objects of some kinds:
  - {put: $core/limitranges/a, body: {metadata: {name: a}}, code: 201}
  - {put: $core/endpoints/a, body: {metadata: {name: a}}, code: 201}
  - {put: $core/services/a, body: {metadata: {name: a}, spec: {ports: [{port: 80}]}}, code: 201, says: '"clusterIP":"10.96.'}
  - {put: /apis/node.k8s.io/v1/runtimeclasses/$NS, body: {metadata: {name: $NS}, handler: runc}, code: 201}
  - {put: /apis/rbac.authorization.k8s.io/v1/clusterroles/$NS, body: {metadata: {name: $NS}}, code: 201}
  - {put: /apis/rbac.authorization.k8s.io/v1/namespaces/$NS/roles/a, body: {metadata: {name: a}}, code: 201}
  - put: /apis/rbac.authorization.k8s.io/v1/clusterrolebindings/$NS
    body: {metadata: {name: $NS}, roleRef: {kind: ClusterRole, name: $NS}}
  - put: /apis/rbac.authorization.k8s.io/v1/namespaces/$NS/rolebindings/a
    body: {metadata: {name: a}, roleRef: {kind: Role, name: a}}
  - {put: $core/configmaps/a, body: {metadata: {name: a}}, code: 404}
neither a patch nor a late update brings an object back:
  - {patch: $core/endpoints/a, body: {metadata: {labels: {a: b}}}, code: 404}
  # Differs on purpose: upstream creates a Service through its status.
  - {put: $core/services/a/status, body: {metadata: {name: a}}, code: 404}
  - {put: $core/endpoints/a, body: {metadata: {name: a, uid: former, resourceVersion: '1'}}, code: 409}
the driver of a VolumeAttributesClass is named like a provisioner:
  - {post: /apis/storage.k8s.io/v1/volumeattributesclasses, body: {metadata: {name: $NS}, driverName: a.io/b, parameters: {a: b}}}
