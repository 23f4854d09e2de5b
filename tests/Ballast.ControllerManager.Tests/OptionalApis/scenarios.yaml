A trust bundle holds distinct CAs and is named after its signer:
- create clustertrustbundles/leaf fails with does not have the CA bit set: {spec: {trustBundle: $LEAF}}
- create clustertrustbundles/twice fails with duplicate: {spec: {trustBundle: $CA$CA}}
- create clustertrustbundles/empty fails with at least one: {spec: {trustBundle: ""}}
- create clustertrustbundles/other fails with must be named with prefix: {spec: {signerName: example.com/ca, trustBundle: $CA}}
- create clustertrustbundles/example.com:ca:1: {spec: {signerName: example.com/ca, trustBundle: $CA}}
- patch clustertrustbundles/example.com:ca:1 fails with immutable: {spec: {signerName: null}}

The CA of the API servers is the only bundle of its signer:
- create clustertrustbundles/kubernetes.io:kube-apiserver-serving:old:
    spec: {signerName: kubernetes.io/kube-apiserver-serving, trustBundle: $CA}
- until clustertrustbundles/kubernetes.io:kube-apiserver-serving:old:
- until clustertrustbundles: {items: [{spec: {signerName: kubernetes.io/kube-apiserver-serving}}]}
- until apiservices/v1beta1.certificates.k8s.io: {}

A pod's certificate is issued once, and to the key that asked:
- create podcertificaterequests/web:
    spec: &request {signerName: example.com/ca, stubPKCS10Request: $REQUEST, podName: p, podUID: p, nodeName: a, nodeUID: a, serviceAccountName: s, serviceAccountUID: s}
- create podcertificaterequests/forged fails with must be a PKCS: {spec: {<<: *request, stubPKCS10Request: AAAA}}
- patch podcertificaterequests/web fails with immutable: {spec: {podName: other}}
- patch podcertificaterequests/web/status fails with not issued to the requested public key:
    status: &issued
      conditions: [{type: Issued, status: "True", reason: Test, lastTransitionTime: &then "2030-01-01T00:00:00Z"}]
      certificateChain: $CA
      notBefore: *then
      beginRefreshAt: *then
      notAfter: *then
- patch podcertificaterequests/web/status: {status: {<<: *issued, certificateChain: $LEAF}}
- patch podcertificaterequests/web/status fails with immutable after: {status: {conditions: null}}

A taint rule reports, and its time starts with its effect:
- create devicetaintrules/wrong fails with spec.taint.effect: {spec: {taint: {key: broken, effect: Sometimes}}}
- create devicetaintrules/all: {spec: {deviceSelector: {}, taint: {key: broken, effect: None, timeAdded: "1999-01-01T00:00:00Z"}}}
- until devicetaintrules/all: {status: {conditions: [{reason: NoEffect}]}}
- patch devicetaintrules/all: {spec: {taint: {effect: NoExecute}}}
- until devicetaintrules/all: {spec: {taint: {timeAdded: 2*}}, status: {conditions: [{reason: Completed, observedGeneration: 2}]}}
- until clusterroles/system:kube-scheduler: {rules: [{resources: [devicetaintrules]}, {resources: [nodes]}]}

Storage versions are those of the servers that are alive:
- until storageversions/apps.deployments: {status: {commonEncodingVersion: apps/v1, storageVersions: [{apiServerID: apiserver-*}]}}
- until leases[apiserver.kubernetes.io/identity=kube-apiserver]: [{}]
- create storageversions/apps.relics: {spec: {}}
- patch storageversions/apps.relics/status: {status: {storageVersions: [{apiServerID: gone, encodingVersion: v1, decodableVersions: [v1]}]}}
- until storageversions/apps.relics:

A migration cannot be changed or taken back:
- create storageversionmigrations/maps: {spec: {resource: {group: "", resource: configmaps}}}
- until storageversionmigrations/maps: {status: {conditions: [{type: Succeeded, status: "True"}, {type: Running, status: "False"}]}}
- patch storageversionmigrations/maps fails with immutable: {spec: {resource: {resource: secrets}}}
- patch storageversionmigrations/maps/status fails with cannot be taken back: {status: {conditions: null}}

A quota limits the devices of a class:
- create resourcequotas/gpus: {spec: {hard: {gpu.deviceclass.resource.k8s.io/devices: "3"}}}
- until resourcequotas/gpus: {status: {used: {gpu.deviceclass.resource.k8s.io/devices: "0"}}}
- create resourceclaims/two: &two {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu, count: 2}}]}}}
- until resourcequotas/gpus: {status: {used: {gpu.deviceclass.resource.k8s.io/devices: "2"}}}
- create resourceclaims/four fails with exceeded quota: *two
