# TypedClientTests.Every_verb covers create, get, list, update, patch, delete and deletecollection of every kind.
# CronJobTests covers suspension and the three concurrency policies, on a fake clock.
.anchors:
- &labels {labels: {app: web}}
- &first {containers: [{name: app, image: "app:1"}]}
- &second {containers: [{name: app, image: "app:2"}]}
- &template {metadata: *labels, spec: *first}
- &workload {selector: {matchLabels: {app: web}}, template: *template}
# No kubelet gets these pods: the scenario says what becomes of them.
- &puppet {metadata: *labels, spec: {<<: *first, schedulerName: nobody}}
- &task {metadata: *labels, spec: {<<: *first, schedulerName: nobody, restartPolicy: Never}}
- &ready {status: {phase: Running, conditions: [{type: Ready, status: "True"}]}}
- &unready {status: {conditions: [{type: Ready, status: "False"}]}}
- &succeeded {status: {phase: Succeeded}}
# It ended long ago, so that no backoff is left to wait for.
- &failed
  metadata: {labels: {failed: "yes"}}
  status:
    phase: Failed
    containerStatuses: [{name: app, image: "app:1", state: {terminated: {exitCode: 42, finishedAt: "2020-01-01T00:00:00Z"}}}]
- &updated {status: {conditions: [{type: Updated, status: "True", reason: Test}]}}
- &patched {status: {conditions: [{type: Patched, status: "True", reason: Test}]}}
- &owned {metadata: {ownerReferences: [{name: web}]}}
- &released {metadata: {ownerReferences: []}}

A Deployment adopts, rolls, rolls over, scales in proportion, recreates and forgets:
- create replicasets/old: {metadata: *labels, spec: {<<: *workload, replicas: 1}}
- create deployments/web:
    spec:
      <<: *workload
      replicas: 2
      template: {metadata: *labels, spec: *second}
      strategy: {rollingUpdate: {maxSurge: 2, maxUnavailable: 0}}
- until replicasets/old: {<<: *owned, spec: {replicas: 0}}
- until pods: [{<<: *ready, spec: *second}, {<<: *ready, spec: *second}]
- patch deployments/web: {spec: {template: {spec: {schedulerName: nobody}}}}
- until deployments/web: {status: {replicas: 4, updatedReplicas: 2, availableReplicas: 2}}
- update deployments/web/scale: {spec: {replicas: 4}}
- until replicasets: [{spec: {replicas: 3}}, {spec: {replicas: 3}}, {}]
- patch deployments/web: {spec: {template: {spec: {schedulerName: null, hostname: third}}}}
- patch deployments/web/scale: {spec: {replicas: 1}}
- until pods: [{<<: *ready, spec: {hostname: third}}]
- patch deployments/web: {spec: {revisionHistoryLimit: 0, strategy: {type: Recreate, rollingUpdate: null}, template: {spec: {hostname: last}}}}
- until replicasets: [{spec: {template: {spec: {hostname: last}}}, status: {readyReplicas: 1}}]
- until deployments/web/scale: {status: {replicas: 1, selector: app=web}}
- update deployments/web/status: *updated
- until deployments/web/status: *updated
- patch deployments/web/status: *patched
- until deployments/web/status: *patched
- delete deployments:
- until pods: []

A ReplicaSet adopts, releases and scales:
- create pods/orphan: *template
- create replicasets/web: {spec: *workload}
- until pods: [{<<: [*owned, *ready]}]
- patch pods/orphan: {metadata: {labels: {app: other}}}
- until pods: [*released, *owned]
- update replicasets/web/scale: {spec: {replicas: 2}}
- until replicasets/web: {status: {readyReplicas: 2}}
- patch replicasets/web/scale: {spec: {replicas: 0}}
- until pods: [*released]
- update replicasets/web/status: *updated
- until replicasets/web/status: *updated
- patch replicasets/web/status: *patched
- until replicasets/web/status: *patched

A ReplicationController adopts, releases, scales and reports an exceeded quota:
- create pods/orphan: *template
- create resourcequotas/two: {spec: {hard: {pods: "2"}}}
- until resourcequotas/two: {status: {used: {pods: "1"}}}
- create replicationcontrollers/web: {spec: {template: *template}}
- until pods: [*owned]
- patch pods/orphan: {metadata: {labels: {app: other}}}
- until pods: [*released, *owned]
- update replicationcontrollers/web/scale: {spec: {replicas: 2}}
- until replicationcontrollers/web: {status: {conditions: [{type: ReplicaFailure, reason: FailedCreate}]}}
- patch replicationcontrollers/web/scale: {spec: {replicas: 1}}
- until replicationcontrollers/web/status: {status: {readyReplicas: 1, conditions: []}}

A DaemonSet follows labels, replaces its pods, and rolls back without a restart:
- create daemonsets/web: {spec: {<<: *workload, template: {metadata: *labels, spec: {<<: *first, nodeSelector: {$NS: blue}}}}}
- until daemonsets/web: {status: {observedGeneration: 1, desiredNumberScheduled: 0}}
- patch nodes/worker-1: {metadata: {labels: {$NS: blue}}}
- until pods: [{<<: *ready, spec: {nodeName: worker-1}}]
- patch pods[]: {metadata: {labels: {first: "yes"}}}
- delete pods:
- until pods: [{<<: *ready, metadata: {labels: {first: null}}}]
- patch nodes/worker-2: {metadata: {labels: {$NS: blue}}}
- until daemonsets/web: {status: {numberAvailable: 2}}
- patch daemonsets/web: {spec: {template: {metadata: {labels: {bad: "yes"}}, spec: {schedulerName: nobody}}}}
- until pods[bad]: [{}]
- patch pods[bad]/status: *failed
- until pods[bad]: [{status: {phase: Pending}}]
- until pods[!bad] as SPARED: [*ready]
- patch daemonsets/web: {spec: {template: {metadata: {labels: {bad: null}}, spec: {schedulerName: null}}}}
- until pods: [{metadata: {uid: $SPARED, deletionTimestamp: null}}, *ready]
- until controllerrevisions[app=web]: [{revision: 2}, {revision: 3}]
- patch controllerrevisions[bad]: {metadata: {labels: {patched: "yes"}}}
- delete controllerrevisions[patched]:
- patch daemonsets/web: {spec: {template: {spec: *second}}}
- until pods: [{spec: *second}, {spec: *second}]
- until controllerrevisions: [{revision: 3}, {revision: 4}]
- patch nodes/worker-1: {metadata: {labels: {$NS: null}}}
- patch nodes/worker-2: {metadata: {labels: {$NS: null}}}
- until pods: []
- update daemonsets/web/status: *updated
- until daemonsets/web/status: *updated
- patch daemonsets/web/status: *patched
- until daemonsets/web/status: *patched

A StatefulSet scales in order, halts at an unhealthy pod, and replaces a failed one:
- create statefulsets/web: {spec: {<<: *workload, template: *puppet}}
- until statefulsets/web/scale: {spec: {replicas: 1}, status: {replicas: 1}}
- update statefulsets/web/scale: {spec: {replicas: 2}}
- until statefulsets/web: {status: {observedGeneration: 2}}
- until pods: [{metadata: {name: web-0}}]
- patch pods/web-0/status: *ready
- until pods/web-1: {}
- patch pods/web-1/status: *failed
- until pods/web-1: {status: {phase: Pending}}
- patch pods/web-1/status: *ready
- until statefulsets/web: {status: {readyReplicas: 2}}
- patch pods/web-0/status: *unready
- until statefulsets/web: {status: {readyReplicas: 1}}
- patch statefulsets/web/scale: {spec: {replicas: 1}}
- until statefulsets/web: {status: {observedGeneration: 3}}
- until pods: [{}, {}]
- patch pods/web-0/status: *ready
- until pods: [{metadata: {name: web-0}}]
- update statefulsets/web/status: *updated
- until statefulsets/web/status: *updated
- patch statefulsets/web/status: *patched
- until statefulsets/web/status: *patched

A parallel StatefulSet scales although no pod is healthy:
- create statefulsets/web: {spec: {<<: *workload, template: *puppet, replicas: 3, podManagementPolicy: Parallel}}
- until pods: [{}, {}, {}]
- patch statefulsets/web: {spec: {replicas: 0}}
- until pods: []

A StatefulSet rolls out in phases, and back:
- create statefulsets/web: {spec: {<<: *workload, replicas: 2, updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1}}}}
- until statefulsets/web: {status: {readyReplicas: 2}}
- patch statefulsets/web: {spec: {template: {spec: *second}}}
- until pods/web-1: {<<: *ready, spec: *second}
- delete pods/web-0:
- until pods/web-0: {metadata: {deletionTimestamp: null}, spec: *first}
- patch statefulsets/web: {spec: {updateStrategy: {rollingUpdate: {partition: 0}}}}
- until pods/web-0: {<<: *ready, spec: *second}
- patch statefulsets/web: {spec: {template: {spec: *first}}}
- until pods: [{spec: *first}, {spec: *first}]
- until controllerrevisions: [{revision: 2}, {revision: 3}]

A budget blocks an eviction until it is relaxed:
- create pods/web: *template
- create poddisruptionbudgets/web: {spec: {selector: {matchLabels: {app: web}}, minAvailable: 1}}
- until poddisruptionbudgets/web: {status: {currentHealthy: 1, disruptionsAllowed: 0}}
- create pods/web/eviction fails with disruption budget: &eviction {apiVersion: policy/v1, kind: Eviction}
- update poddisruptionbudgets/web/status: {status: {disruptedPods: {web: "2100-01-01T00:00:00Z"}}}
- until poddisruptionbudgets/web/status: {status: {currentHealthy: 0}}
- patch poddisruptionbudgets/web/status: {status: {disruptedPods: null}}
- update poddisruptionbudgets/web: {spec: {minAvailable: 0}}
- until poddisruptionbudgets/web: {status: {disruptionsAllowed: 1}}
- create pods/web/eviction: *eviction
- until pods: []

A Job is resumed, adopts, releases, and takes its pods along:
- create jobs/web: {spec: {suspend: true, template: *task}}
- until jobs/web: {status: {conditions: [{type: Suspended, status: "True"}]}}
- update jobs/web: {spec: {suspend: false}}
- until jobs/web: {status: {active: 1}}
- patch pods[]: {metadata: {ownerReferences: null}}
- until pods: [*owned]
- patch pods[]: {metadata: {labels: null}}
- until pods: [*released, *owned]
- update jobs/web/status: *updated
- until jobs/web/status: *updated
- patch jobs/web/status: *patched
- until jobs/web/status: *patched
- delete jobs/web: {propagationPolicy: Background}
- until pods: [*released]

A Job survives a restart of its container and an eviction, but not a fatal exit code:
- create jobs/restarts: {spec: {template: {spec: {<<: *first, schedulerName: nobody, restartPolicy: OnFailure}}}}
- until pods: [{}]
- patch pods[]/status: {status: {phase: Running, containerStatuses: [{name: app, image: "app:1", restartCount: 1}]}}
- patch pods[]/status: *succeeded
- until jobs/restarts: {status: {failed: 0, conditions: [{type: Complete}]}}
- create jobs/fatal: {spec: {template: *task, podFailurePolicy: {rules: [{action: FailJob, onExitCodes: &code {operator: In, values: [42]}}]}}}
- until pods[job-name=fatal]: [{}]
- patch pods[job-name=fatal]/status: *failed
- until jobs/fatal: {status: {failed: 1, conditions: [{type: Failed, reason: PodFailurePolicy}]}}
- create jobs/evicted:
    spec:
      backoffLimit: 0
      template: *task
      podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}
- until pods[job-name=evicted]: [{}]
- create pods[job-name=evicted]/eviction: *eviction
- until pods[job-name=evicted]: [{metadata: {deletionTimestamp: null}}]
- until jobs/evicted: {status: {failed: 0, active: 1, conditions: []}}

Indexes fail by themselves:
- create jobs/each: {spec: &indexed {completionMode: Indexed, completions: 2, parallelism: 2, template: *task, backoffLimitPerIndex: 1}}
- until pods:
  - {metadata: {annotations: {batch.kubernetes.io/job-completion-index: "0"}}, spec: {containers: [{env: [{name: JOB_COMPLETION_INDEX}]}]}}
  - {spec: {hostname: each-1}}
- patch pods[!failed]/status: *failed
- until pods[!failed]: [{}, {}]
- patch pods[!failed]/status: *failed
- patch pods[!failed]/status: *succeeded
- until jobs/each: {status: {failed: 2, failedIndexes: "0", completedIndexes: "1", conditions: [{type: Failed, reason: FailedIndexes}]}}
- create jobs/most: {spec: {<<: *indexed, maxFailedIndexes: 0, podFailurePolicy: {rules: [{action: FailIndex, onExitCodes: *code}]}}}
- until pods[job-name=most]: [{}, {}]
- patch pods[job-name=most]/status: *failed
- until jobs/most: {status: {failedIndexes: "0", conditions: [{type: Failed, reason: MaxFailedIndexesExceeded}]}}

A success policy ends a Job:
- create jobs/all: {spec: {<<: *indexed, completions: 1, successPolicy: {rules: [{succeededCount: 1}]}}}
- create jobs/count: {spec: {<<: *indexed, successPolicy: {rules: [{succeededCount: 1}]}}}
- create jobs/index: {spec: {<<: *indexed, successPolicy: {rules: [{succeededIndexes: "0"}]}}}
- until pods: [{}, {}, {}, {}, {}]
- patch pods[job-name=all]/status: *succeeded
- patch pods[job-name=count]/status: *succeeded
- patch pods[job-name=index]/status: *succeeded
- until jobs: [&met {status: {active: 0, conditions: [{type: SuccessCriteriaMet, reason: SuccessPolicy}, {type: Complete}]}}, *met, *met]

The status of a CronJob can be written:
- create cronjobs/web: {spec: {schedule: "* * * * *", suspend: true, jobTemplate: {spec: {template: *task}}}}
- update cronjobs/web/status: {status: {lastScheduleTime: "2020-01-01T00:00:00Z"}}
- patch cronjobs/web/status: {status: {lastSuccessfulTime: "2021-01-01T00:00:00Z"}}
- until cronjobs/web/status: {status: {lastScheduleTime: 2020*, lastSuccessfulTime: 2021*, active: []}}
