.anchors:
- &template {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: "app:1"}]}}
- &workload {selector: {matchLabels: {app: web}}, template: *template}
- &second {spec: {containers: [{name: app, image: "app:2"}]}}
- &budget {selector: {matchLabels: {app: web}}}
- &ofJob {metadata: {labels: {app: web}, ownerReferences: [{apiVersion: batch/v1, kind: Job, name: hook, uid: hook, controller: true}]}}

Without a partition a pod that the rollout has not reached comes back as it was:
  once: true
  controllers: [statefulset]
  steps:
  - create statefulsets/db: {spec: {<<: *workload, replicas: 3, podManagementPolicy: Parallel, updateStrategy: {type: RollingUpdate}}}
  - until pods: [{}, {}, {}]
  - until statefulsets/db: {status: {currentReplicas: 3}}
  - patch statefulsets/db: {spec: {template: *second}}
  - until pods/db-2: *second
  - patch pods/db-0: {metadata: {labels: {first: "yes"}}}
  - delete pods/db-0:
  outcome: [until pods/db-0: {metadata: {labels: {first: null}}, spec: {containers: [{image: "app:1"}]}}]

A claim has the finalizers of its template, and a negative limit keeps all revisions:
  once: true
  controllers: [statefulset]
  runPods: true
  steps:
  - create statefulsets/db:
      spec: {<<: *workload, revisionHistoryLimit: -1, volumeClaimTemplates: [{metadata: {name: data, finalizers: [example.com/keep]}}]}
  - until statefulsets/db: {status: {readyReplicas: 1}}
  - patch statefulsets/db: {spec: {template: *second}}
  - until statefulsets/db: {status: {observedGeneration: 2, readyReplicas: 1, updatedReplicas: 1, currentReplicas: 1}}
  - patch statefulsets/db: {spec: {replicas: 2}}
  - until statefulsets/db: {status: {readyReplicas: 2}}
  outcome:
  - until controllerrevisions: [{revision: 1}, {revision: 2}]
  - until persistentvolumeclaims/data-db-0: {metadata: {finalizers: [example.com/keep]}}

A StatefulSet that is being deleted does not write its orphaned history anew:
  once: true
  controllers: [statefulset]
  steps:
  - create statefulsets/db: {metadata: {finalizers: [orphan]}, spec: {<<: *workload, replicas: 0}}
  - until statefulsets/db: {status: {observedGeneration: 1}}
  - delete statefulsets/db:
  - patch controllerrevisions[app=web]: {metadata: {ownerReferences: null}}
  - patch statefulsets/db: {metadata: {labels: {wake: up}}}
  - create statefulsets/later: {spec: {selector: {matchLabels: {app: later}}, template: {metadata: {labels: {app: later}}}, replicas: 0}}
  - until statefulsets/later: {status: {observedGeneration: 1}}
  outcome: [until statefulsets/db: {status: {collisionCount: 0}}, until controllerrevisions: [{}, {}]]

The pods of a DaemonSet say which template they are of:
  once: true
  controllers: [daemonset]
  given:
  - create nodes/a: {spec: {}}
  - create daemonsets/agent: {metadata: {annotations: {deprecated.daemonset.template.generation: "7"}}, spec: *workload}
  outcome: [until pods: [{metadata: {labels: {pod-template-generation: "7"}}}]]

A Job gives up the pod that has worked least, wherever the others are:
  once: true
  controllers: [job]
  given:
  - create pods/old: &old
      metadata: {labels: {app: web}}
      spec: {nodeName: a}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2099-12-31T20:00:00Z"}]}
  - create pods/older: *old
  - create pods/young:
      <<: *old
      spec: {nodeName: b}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2099-12-31T20:00:01Z"}]}
  - create jobs/work: {spec: {<<: *workload, completions: 9, parallelism: 2}}
  outcome: [until pods/young: {metadata: {deletionTimestamp: "2*"}}]

The pods of a work queue that has had a success all go on:
  once: true
  controllers: [job]
  given:
  - create pods/one: *template
  - create pods/two: *template
  - create jobs/work: {spec: {<<: *workload, parallelism: 1}, status: {succeeded: 1}}
  outcome: [until jobs/work: {status: {active: 2}}, until pods: [{}, {}]]

A budget that asks for nothing allows nothing:
  once: true
  controllers: [disruption]
  given: [create pods/web: {<<: *template, status: {conditions: [{type: Ready, status: "True"}]}}, create poddisruptionbudgets/web: {spec: *budget}]
  outcome: [until poddisruptionbudgets/web: {status: {currentHealthy: 1, expectedPods: 0, disruptionsAllowed: 0}}]

Finished pods are expected by a number, and do not break a budget that needs the size of their Job:
  onlyHere: upstream refuses every eviction then, see differences.md
  once: true
  controllers: [disruption]
  given:
  - create pods/hook: {<<: *ofJob, status: {phase: Succeeded}}
  - create poddisruptionbudgets/number: {spec: {<<: *budget, minAvailable: 1}}
  - create poddisruptionbudgets/share: {spec: {<<: *budget, maxUnavailable: 1}}
  outcome:
  - until poddisruptionbudgets/number: {status: {expectedPods: 1}}
  - until poddisruptionbudgets/share: {status: {conditions: [{reason: InsufficientPods}]}}

A pod with two budgets is told so:
  onlyHere: it expects only events
  once: true
  controllers: [disruption]
  given:
  - create poddisruptionbudgets/one: {spec: {<<: *budget, maxUnavailable: 1}}
  - create poddisruptionbudgets/two: {spec: {<<: *budget, minAvailable: 1}}
  steps: [until poddisruptionbudgets/two: {status: {desiredHealthy: 1}}, create pods/web: *template]
  reports:
  - Warning MultiplePodDisruptionBudgets Pod "default"/"web" matches multiple PodDisruptionBudgets.
  - "Warning UnmanagedPods Pods selected by this PodDisruptionBudget (selector: &LabelSelector{MatchLabels:map[string]string{app: web,},"

A budget says that a kind has no size:
  once: true
  controllers: [disruption]
  given: [create pods/hook: *ofJob, create poddisruptionbudgets/web: {spec: {<<: *budget, maxUnavailable: 1}}]
  outcome: [until poddisruptionbudgets/web: {status: {conditions: [{message: jobs.batch does not implement the scale subresource}]}}]

A StatefulSet of another group is not taken for ours:
  once: true
  controllers: [disruption]
  given:
  - create pods/web:
      metadata: {labels: {app: web}, ownerReferences: [{apiVersion: example.com/v1, kind: StatefulSet, name: db, uid: db, controller: true}]}
  - create poddisruptionbudgets/web: {spec: {<<: *budget, maxUnavailable: 1}}
  outcome: [until poddisruptionbudgets/web: {status: {conditions: [{message: no matches for kind "StatefulSet" in version "example.com/v1"}]}}]

For each taint only the first toleration that matches counts:
  once: true
  controllers: [nodelifecycle, taint-eviction-controller]
  given:
  - create nodes/a: {spec: {taints: [{key: wet, effect: NoExecute}]}}
  - create pods/stays:
      spec: {nodeName: a, tolerations: [&wet {key: wet, operator: Exists}, &any {operator: Exists, effect: NoExecute, tolerationSeconds: 0}]}
  - create pods/goes: {spec: {nodeName: a, tolerations: [{<<: *any, tolerationSeconds: 1}, *wet]}}
  outcome: [until pods/goes: {metadata: {deletionTimestamp: 2*}}, until pods/stays: {metadata: {deletionTimestamp: null}}]

An autoscaler finds its target by group and kind:
  once: true
  controllers: [horizontalpodautoscaling]
  given:
  - create deployments/web: {spec: {<<: *workload, replicas: 1}}
  - create horizontalpodautoscalers/web:
      spec: {minReplicas: 3, maxReplicas: 5, scaleTargetRef: {apiVersion: apps/v1beta2, kind: Deployment, name: web}}
  outcome: [until deployments/web: {spec: {replicas: 3}}]

A Job's deleted pod has failed, and is replaced after a pause:
  once: true
  controllers: [job]
  runPods: true
  steps:
  - create jobs/work: {spec: {<<: *workload, completions: 1}}
  - until jobs/work: {status: {ready: 1}}
  - delete pods:
  - until jobs/work: {status: {failed: 1, active: 0}}
  - until pods: []
  outcome: [until jobs/work: {status: {failed: 1, ready: 1}}]

Pods that a success policy stops are not counted:
  once: true
  controllers: [job]
  runPods: true
  steps:
  - create jobs/work:
      spec: {<<: *workload, completionMode: Indexed, completions: 3, parallelism: 3, successPolicy: {rules: [succeededIndexes: "0"]}}
  - until jobs/work: {status: {ready: 3}}
  - patch pods[batch.kubernetes.io/job-completion-index=0]/status: {status: {phase: Succeeded}}
  outcome: [until jobs/work: {status: {succeeded: 1, failed: 0, completedIndexes: "0", conditions: [{type: Complete}]}}]

A pod whose owner has the right uid but another name is not a replica:
  once: true
  controllers: [replicaset]
  given:
  - create replicasets/web as SET: {spec: {<<: *workload, replicas: 1}}
  - create pods/stray:
      metadata: {labels: {app: web}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: other, uid: $SET, controller: true}]}
      spec: {containers: [{name: app, image: app}]}
  outcome: [until pods: [{}, {}]]

A suspended Job with nothing to do is complete:
  once: true
  controllers: [job]
  steps: [create jobs/work: {spec: {<<: *workload, suspend: true, completions: 0}}]
  outcome: [until jobs/work: {status: {conditions: [{type: Complete}]}}]

A Job that has run is suspended and resumed:
  once: true
  controllers: [job]
  runPods: true
  steps:
  - create jobs/work: {spec: *workload}
  - until jobs/work: {status: {ready: 1}}
  - patch jobs/work: {spec: {suspend: true}}
  - until jobs/work: {status: {conditions: [{type: Suspended, status: "True"}]}}
  - patch jobs/work: {spec: {suspend: false}}
  outcome: [until jobs/work: {status: {ready: 1, conditions: [{type: Suspended, status: "False"}]}}]

A Job that is made anew under its name does not wait for the failures of the old one:
  once: true
  tick: 1ms # so that no pause ends
  controllers: [job]
  given: [create pods/failed: {<<: *template, metadata: {labels: {app: web}, finalizers: [batch.kubernetes.io/job-tracking]}}]
  steps:
  - create jobs/work: {spec: *workload}
  - until jobs/work: {status: {active: 1}}
  - patch pods/failed/status: {status: {phase: Failed, containerStatuses: [state: {terminated: {finishedAt: "2100-01-01T00:00:00Z"}}]}}
  - until jobs/work: {status: {failed: 1, active: 0}}
  - delete jobs/work: {propagationPolicy: Background}
  - create jobs/work: {spec: *workload}
  outcome: [until jobs/work: {status: {failed: 0, active: 1}}]

A DaemonSet adopts the orphan of a node:
  once: true
  controllers: [daemonset]
  given:
  - create nodes/a: {spec: {}}
  - create pods/orphan: {<<: *template, spec: {nodeName: a}}
  - create daemonsets/agent as SET: {spec: {<<: *workload, updateStrategy: {type: OnDelete}}}
  outcome: [until pods: [metadata: {name: orphan, ownerReferences: [uid: $SET]}]]

Each pod is available at its own time, not a whole minReadySeconds after the last sync:
  once: true
  tick: 100ms
  controllers: [replicaset, statefulset]
  steps:
  - create replicasets/web: {spec: {<<: *workload, replicas: 1, minReadySeconds: 86400}}
  - until pods: [{}]
  - patch pods[app=web]/status: &soon
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2099-12-30T23:55:15Z"}]}
  - create statefulsets/db: {spec: {<<: *workload, replicas: 2, minReadySeconds: 86400, podManagementPolicy: Parallel}}
  - until pods: [{}, {}, {}]
  - patch pods/db-0/status: *soon
  - patch pods/db-1/status:
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2099-12-30T23:55:20Z"}]}
  outcome: [until replicasets/web: {status: {availableReplicas: 1}}, until statefulsets/db: {status: {availableReplicas: 2}}]
