discovery lists a definition that was just created:
  - {post: $crds, from: definition}
  # The answer is 404 until the server's watch has brought the definition.
  - {await: /apis/$NS.example.com/v1, has: {resources: [{name: things}]}}
nothing is created under a terminating definition:
  - define: {}
  - {post: $things, body: {kind: Thing, metadata: {name: held, finalizers: [a.io/a]}}}
  - {delete: $crd}
  - {await: $things/held, has: {metadata: {deletionGracePeriodSeconds: 0}}}
  - {apply: $things/t, by: a, body: {metadata: {name: t}}, code: 403}
  - {post: $things, body: {kind: Thing, metadata: {name: t}}, code: 403}
  - {patch: $things/held, body: {metadata: {finalizers: null}}}
a status is written although the spec is now required:
  - define: {subresources: {status: {}}}
  - {post: $things, body: {kind: Thing, metadata: {name: t}}}
  - define: {subresources: {status: {}}, schema: {openAPIV3Schema: {required: [spec]}}}
  - {patch: $things/t/status, body: {status: {ready: true}}}
the fields of a scale are checked:
  - define: {subresources: {status: {}, scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size, labelSelectorPath: .status.pods}}}
  - {post: $things, body: {kind: Thing, metadata: {name: t}, spec: {size: many}}, code: 422}
  - {post: $things, body: {kind: Thing, metadata: {name: t}}}
  - {patch: $things/t/status, body: {status: {size: -1}}, code: 422}
  - {patch: $things/t/status, body: {status: {pods: {app: web}}}, code: 422}
  - {get: $things/t/scale, code: 500}
  - {patch: $things/t/scale, body: {}, code: 400}
  - {patch: $things/t/scale, body: {spec: {replicas: 0}}}
  - {get: $things/t/scale}
a read gets the defaults of the stored version alone:
  - define: [{storage: false}, {name: v2}]
  - {post: $things, body: {kind: Thing, metadata: {name: t}}}
  - define:
      - {storage: false, schema: {openAPIV3Schema: {properties: {served: {type: integer, default: 1}}}}}
      - {name: v2, schema: {openAPIV3Schema: {properties: {stored: {type: integer, default: 2}}}}}
  - {get: $things/t, has: {served: null, stored: 2}}
a schema sees its own apiVersion:
  - define: [{storage: false, schema: {openAPIV3Schema: {properties: {apiVersion: {type: string, pattern: /v1}}}}}, {name: v2}]
  - {post: $things, body: {kind: Thing, metadata: {name: t}}}
embedded metadata with a default keeps its standard fields:
  - define: {schema: {openAPIV3Schema: {properties: {pod: {type: object, x-kubernetes-embedded-resource: true, properties: {metadata: {type: object, default: {name: a, odd: b}}}}}}}}
  - {post: $things, body: {kind: Thing, metadata: {name: t}, pod: {apiVersion: v1, kind: Pod}}, has: {pod: {metadata: {name: a, odd: null}}}}
a rule may ask for a map of anything:
  - define: {schema: {openAPIV3Schema: {x-kubernetes-validations: [{rule: has(self.spec)}], properties: {spec: {type: object, additionalProperties: true}}}}}
  - {post: $things, body: {kind: Thing, metadata: {name: t}}, code: 422}
a wrong kind, scope or finalizer is named:
  - define: {}
  - {post: $things, body: {kind: Thing, kind: Other, metadata: {name: t}}, code: 422}
  - {post: /apis/$NS.example.com/v1/things, body: {metadata: {name: t}}, code: 404}
  - {post: $things, body: {kind: Thing, metadata: {name: t, finalizers: [bare]}}, says: prefer a domain-qualified finalizer name}
an int-or-string has one form, except in a restore:
  - {post: $crds, from: definition, code: 422, body: &swapped {metadata: {uid: 0b5e7c1e-3f0a-4c57-9d1c-6f2f4b8a7e11, creationTimestamp: "2026-01-01T00:00:00Z"}, spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {port: {x-kubernetes-int-or-string: true, anyOf: [{type: string}, {type: integer}]}}}}}]}}}
  # Differs on purpose: upstream has no restore.
  - {post: "$crds?restore=true", from: definition, body: *swapped}
a definition waits for a CA bundle, and then keeps it:
  - {post: $crds, from: definition, body: {spec: {conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: {url: "https://127.0.0.1:$PORT", caBundle: bm9uZQ==}}}}}}
  - {await: $crd, says: InvalidCABundle}
  - {patch: $crd, body: {spec: {conversion: {webhook: {clientConfig: {caBundle: $CA}}}}}}
  - {await: $crd, says: InitialNamesAccepted}
  - {patch: $crd, body: {spec: {conversion: {webhook: {clientConfig: {caBundle: bm9uZQ==}}}}}, code: 422}
accepted names are names:
  - define: {}
  - {patch: $crd/status, body: {status: {acceptedNames: {plural: No Name}}}, code: 422}
an invalid status is named from the status on:
  - define: {subresources: {status: {}}, schema: {openAPIV3Schema: {properties: {status: {type: object, properties: {count: {type: integer, maximum: 1}}}}}}}
  - {post: $things, body: {kind: Thing, apiVersion: $NS.example.com/v1, metadata: {name: t}}}
  - {patch: $things/t/status, body: {status: {count: 2}}, code: 422, says: "status.count: Invalid value: 2: count in body should be less"}
a custom resource needs its kind:
  - define: {}
  - {post: $things, body: {metadata: {name: t}}, code: 400, says: "Object 'Kind' is missing"}
