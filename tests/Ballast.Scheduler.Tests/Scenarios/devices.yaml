.anchors:
- &node {spec: {}, status: {allocatable: {cpu: "4", memory: 8Gi, pods: "10"}}}
- &class {create deviceclasses/gpu: {spec: {extendedResourceName: example.com/gpu}}}
- &slice
  create resourceslices/a:
    spec: {driver: d, nodeName: a, pool: {name: a, generation: 1, resourceSliceCount: 1}, devices: [{name: "0"}, {name: "1"}, {name: "2"}]}
- &one {name: app, image: app, resources: {requests: {example.com/gpu: "1"}}}
- &refused {status: {conditions: [{reason: Unschedulable}]}}

An extended resource is served by one claim, whose devices init containers borrow:
  given: [create nodes/a: *node, create nodes/b: *node, *class, *slice]
  steps:
  - create pods/p as POD:
      spec:
        initContainers: [{name: init, image: app, resources: {requests: {cpu: "1", example.com/gpu: "3"}}}]
        containers: [*one]
  - until pods/p:
      spec: {nodeName: a}
      status:
        extendedResourceClaimStatus:
          resourceClaimName: p-extended-resources-*
          requestMappings:
          - {containerName: app, requestName: container-1-request-0, resourceName: example.com/gpu}
          - {containerName: init, requestName: container-1-request-0}
          - {containerName: init, requestName: container-0-request-1}
  - until resourceclaims:
    - metadata: {ownerReferences: [{uid: $POD, blockOwnerDeletion: null}]}
      spec: {devices: {requests: [{exactly: {count: 1}}, {exactly: {count: 2, deviceClassName: gpu}}]}}
      status: {reservedFor: [{uid: $POD}], allocation: {devices: {results: [{device: "0"}, {device: "1"}, {device: "2"}]}}}
  - create pods/late: {spec: {containers: [*one]}}
  - until pods/late: *refused

A node with a device plugin needs no claim:
  given: [*class, *slice, create nodes/a: {spec: {}, status: {allocatable: {pods: "10", example.com/gpu: "1"}}}]
  steps:
  - create pods/p: {spec: {containers: [*one]}}
  - until pods/p: {spec: {nodeName: a}, status: {extendedResourceClaimStatus: null}}
  - create pods/late: {spec: {containers: [*one]}}
  - until pods/late: {status: {conditions: [{message: "0/1 nodes are available: 1 Insufficient example.com/gpu*"}]}}
  - until resourceclaims: []

A pod waits for its class, and then for a taint rule to go:
  given: [create nodes/a: *node, *slice, create devicetaintrules/all: {spec: {deviceSelector: {}, taint: {key: k, effect: NoSchedule}}}]
  steps:
  - create pods/p: {spec: {containers: [{name: app, image: app, resources: {requests: {deviceclass.resource.kubernetes.io/gpu: "1"}}}]}}
  - until pods/p: *refused
  - *class
  - until pods/p: {status: {conditions: [{message: "0/1 nodes are available: 1 cannot allocate all claims*"}]}}
  - patch devicetaintrules/all: {spec: {deviceSelector: {device: "0"}}}
  - until pods/p: {spec: {nodeName: a}}
  - until resourceclaims: [{status: {allocation: {devices: {results: [{device: "1"}]}}}}]

The node that has the first choice of devices wins over an emptier one:
  given:
  - create nodes/a: *node
  - create nodes/b: *node
  - *class
  - *slice
  - create pods/there: {spec: {nodeName: a, containers: [{name: app, image: app, resources: {requests: {cpu: 400m}}}]}}
  - create resourceslices/b: {spec: {driver: d, nodeName: b, pool: {name: b, generation: 1, resourceSliceCount: 1}, devices: [{name: "0"}]}}
  - create resourceclaims/c:
      spec: {devices: {requests: [{name: r, firstAvailable: [{name: two, deviceClassName: gpu, count: 2}, {name: one, deviceClassName: gpu}]}]}}
  steps:
  - create pods/p: {spec: {containers: [{name: app, image: app}], resourceClaims: [{name: c, resourceClaimName: c}]}}
  - until pods/p: {spec: {nodeName: a}}

Pods that share a claim and have one of their own all get a node, and no device twice:
  given:
  - create nodes/a: *node
  - create nodes/b: *node
  - *class
  - create resourceslices/a: {spec: {driver: d, nodeName: a, pool: {name: a, generation: 1, resourceSliceCount: 1}, devices: [name: "0"]}}
  - create resourceslices/b: {spec: {driver: d, nodeName: b, pool: {name: b, generation: 1, resourceSliceCount: 1}, devices: [name: "0"]}}
  - create resourceslices/n: {spec: {driver: net, allNodes: true, pool: {name: net, resourceSliceCount: 1}, devices: [name: "0"]}}
  - create resourceclaims/link:
      spec: {devices: {requests: [{name: r, exactly: {deviceClassName: gpu, selectors: [cel: {expression: device.driver == "net"}]}}]}}
  - create resourceclaims/p: &local
      spec: {devices: {requests: [{name: r, exactly: {deviceClassName: gpu, selectors: [cel: {expression: device.driver == "d"}]}}]}}
  - create resourceclaims/q: *local
  - create pods/p: {spec: {containers: [], resourceClaims: [&link {name: link, resourceClaimName: link}, {name: c, resourceClaimName: p}]}}
  - create pods/q: {spec: {containers: [], resourceClaims: [*link, {name: c, resourceClaimName: q}]}}
  steps:
  - until pods: [spec: {nodeName: a}, spec: {nodeName: b}]

An allocation tells the eviction controller what its request tolerates:
  given:
  - create nodes/a: *node
  - *class
  - *slice
  - create devicetaintrules/all: {spec: {deviceSelector: {}, taint: {key: k, effect: NoExecute}}}
  steps:
  - create resourceclaims/c:
      spec: {devices: {requests: [{name: r, exactly: {deviceClassName: gpu, tolerations: &brave [{key: k, operator: Exists}]}}]}}
  - create pods/p: {spec: {containers: [], resourceClaims: [{name: c, resourceClaimName: c}]}}
  - until resourceclaims/c: {status: {allocation: {devices: {results: [tolerations: *brave]}}}}
