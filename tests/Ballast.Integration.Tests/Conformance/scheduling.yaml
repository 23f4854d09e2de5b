.anchors:
- &app {name: app, image: "app:1"}
- &running {status: {phase: Running}}
- &refused {status: {conditions: [{type: PodScheduled, reason: Unschedulable}]}}

A LimitRange gives defaults and sets limits:
- create limitranges/cpu: {spec: {limits: [{type: Container, min: {cpu: 2m}, max: {cpu: 9m}, defaultRequest: {cpu: 3m}}]}}
- until limitranges: [{spec: {limits: [{default: {cpu: 9m}}]}}]
- create pods/plain: {spec: {containers: [*app]}}
- until pods/plain: {spec: {containers: [{resources: {requests: {cpu: 3m}, limits: {cpu: 9m}}}]}}
- create pods/small fails with minimum cpu: &small {spec: {containers: [{<<: *app, resources: {requests: {cpu: 1m}}}]}}
- update limitranges/cpu: {spec: {limits: [{type: Container, min: {cpu: 1m}}]}}
- until limitranges: [{spec: {limits: [{min: {cpu: 1m}}]}}]
- create pods/small: *small

A pod needs room, its labels and its host port:
- create pods/huge: {spec: {containers: [{<<: *app, resources: {requests: {cpu: "100000"}}}]}}
- until pods/huge: *refused
- create pods/picky: {spec: {nodeSelector: {$NS: "42"}, containers: [{<<: *app, ports: [{containerPort: 80, hostPort: 54322}]}]}}
- until pods/picky: *refused
- patch nodes/worker-2: {metadata: {labels: {$NS: "42"}}}
- until pods/picky: {<<: *running, spec: {nodeName: worker-2}}
- create pods/clash:
    spec: {nodeSelector: {$NS: "42"}, containers: [{<<: *app, ports: [{containerPort: 80, hostPort: 54322, hostIP: 127.0.0.1}]}]}
- until pods/clash: *refused
- patch nodes/worker-2: {metadata: {labels: {$NS: null}}}

More important pods preempt less important ones:
- patch nodes/worker-1/status: {status: {capacity: &seat {example.com/seat: "1"}, allocatable: *seat}}
- create priorityclasses/$NS: {value: 100}
- patch priorityclasses/$NS fails with may not be changed: {value: 200}
- update priorityclasses/$NS: {description: changed}
- create pods/low: {metadata: {finalizers: [example.com/keep]}, spec: &seated {containers: [{<<: *app, resources: {limits: *seat}}]}}
- until pods/low: *running
- create replicasets/high:
    spec: {selector: {matchLabels: {app: high}}, template: {metadata: {labels: {app: high}}, spec: {<<: *seated, priorityClassName: $NS}}}
- until pods/low: {metadata: {deletionTimestamp: 2*}, status: {conditions: [{type: DisruptionTarget, reason: PreemptionByScheduler}]}}
- patch pods/low: {metadata: {finalizers: null}}
- until replicasets/high: {status: {readyReplicas: 1}}
- create pods/critical: {spec: {<<: *seated, priorityClassName: system-cluster-critical}}
- until pods: [{<<: *running, metadata: {name: critical}}, *refused]
- delete priorityclasses/$NS:
- patch nodes/worker-1/status: {status: {capacity: &none {example.com/seat: null}, allocatable: *none}}
