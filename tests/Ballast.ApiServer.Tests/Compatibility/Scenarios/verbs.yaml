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
