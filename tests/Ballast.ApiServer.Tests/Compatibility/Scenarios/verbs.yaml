a strategic patch of a scale may name the parent's kind:
  - {post: $deployments, from: deployment}
  - {strategic: $deployments/web/scale, body: {apiVersion: apps/v1, kind: Deployment, spec: {replicas: 3}}, has: {kind: Scale, spec: {replicas: 3}}}
the uid of a scale is a precondition:
  - {post: $deployments, from: deployment}
  - {put: $deployments/web/scale, body: {metadata: {name: web, uid: former}}, code: 409}
only orphanDependents makes a pending deletion 202:
  - {post: $core/configmaps, body: {metadata: {name: c, finalizers: [a.io/a]}}}
  - {delete: $core/configmaps/c, body: {propagationPolicy: Foreground}, code: 200}
  - {delete: $core/configmaps/c, body: {orphanDependents: false}, code: 202}
a scale has a table:
  - {post: $deployments, from: deployment}
  - {get: $deployments/web/scale, accept: application/json;as=Table;g=meta.k8s.io;v=v1, has: {columnDefinitions: [{}, {name: Desired}, {}, {}]}}
an error has the format that was asked for:
  - {get: $core/configmaps/none, accept: application/yaml, code: 404, says: "reason: NotFound"}
what cannot be served is refused:
  - {get: "$core?export=true", code: 400}
  - {get: $core, accept: application/json;g=meta.k8s.io;v=v1, code: 406}
a body may be careless about its type and version:
  - {post: $core/configmaps, body: {apiVersion: /v1, kind: "", metadata: {name: c, resourceVersion: none}}, has: {apiVersion: v1}}
