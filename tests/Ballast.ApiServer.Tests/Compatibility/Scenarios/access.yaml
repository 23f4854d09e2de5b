enforcing mountable secrets is deprecated:
  - patch: $core/serviceaccounts/default
    body: {metadata: {annotations: {kubernetes.io/enforce-mountable-secrets: 'true'}}}
    says: deprecated in v1.32+
a service account keeps only the names of its secrets:
  - {patch: $core/serviceaccounts/default, body: {secrets: [{name: a, namespace: b}]}, has: {secrets: [{name: a, namespace: null}]}}
a local access review of another namespace is invalid:
  - post: /apis/authorization.k8s.io/v1/namespaces/$NS/localsubjectaccessreviews
    body: {spec: {user: a, resourceAttributes: {namespace: other}}}
    code: 422
an access review says that it ignores a selector:
  - post: /apis/authorization.k8s.io/v1/selfsubjectaccessreviews
    body: {spec: {resourceAttributes: {verb: list, resource: pods, labelSelector: {rawSelector: '&'}}}}
    has: {status: {allowed: true, evaluationError: spec.resourceAttributes.labelSelector ignored due to parse error}}
a certificate request may have an Ed25519 key:
  - post: /apis/certificates.k8s.io/v1/certificatesigningrequests?dryRun=All
    code: 201
    body:
      metadata: {name: $NS}
      spec:
        signerName: kubernetes.io/kube-apiserver-client
        usages: [client auth]
        request: "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHT01FSUNBUUF3RHpFTk1Bc0dBMVVFQXd3RWFtRnVaVEFxTUFVR0F5dGxjQU1oQUVlWX\
          pKbVA1SE1vZGNiRgplWk9xSjFNTkhKejgzc1JhNlltVWxkTldFMnNkb0FBd0JRWURLMlZ3QTBFQUlUYkcxcEhvSWluSlpZa1pTZ05uCkVWSXJpVzQzS2hY\
          UDBscW1TaktLNlhLTWFzcDU1Zm96M1N4d2F1OEJSK082cm93QTZmWFh5YmEyWjF4TDR2dEkKQ3c9PQotLS0tLUVORCBDRVJUSUZJQ0FURSBSRVFVRVNULS\
          0tLS0K"
the Ed25519 signature of a request is checked:
  - post: /apis/certificates.k8s.io/v1/certificatesigningrequests?dryRun=All
    code: 422
    body:
      metadata: {name: $NS}
      spec:
        signerName: kubernetes.io/kube-apiserver-client
        usages: [client auth]
        request: "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHT01FSUNBUUF3RHpFTk1Bc0dBMVVFQXd3RWNtOXZkREFxTUFVR0F5dGxjQU1oQUVlWX\
          pKbVA1SE1vZGNiRmVaT3FKMU1OSEp6ODNzUmE2WW1VbGROV0Uyc2RvQUF3QlFZREsyVndBMEVBSVRiRzFwSG9JaW5KWllrWlNnTm5FVklyaVc0M0toWFAw\
          bHFtU2pLSzZYS01hc3A1NWZvejNTeHdhdThCUitPNnJvd0E2ZlhYeWJhMloxeEw0dnRJQ3c9PQotLS0tLUVORCBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS\
          0="
a request with an Ed448 key is invalid:
  - post: /apis/certificates.k8s.io/v1/certificatesigningrequests?dryRun=All
    code: 422
    body:
      metadata: {name: $NS}
      spec:
        signerName: kubernetes.io/kube-apiserver-client
        usages: [client auth]
        request: "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlIWk1Gc0NBUUF3RHpFTk1Bc0dBMVVFQXd3RWFtRnVaVEJETUFVR0F5dGxjUU02QVBWUm\
          d2NHVhM3VCZXBVYgpCSHptRE96OXUxWUhVMndWM1Qyc3ZHVHd0MEEwaUxmS0pTQXFSRml2dkFJK0tiZkVxVkd6UlNzNGNQbkFBS0FBCk1BVUdBeXRsY1FO\
          ekFJazVqYnlXL0laRXR5M2F3akkrYWpIaFcyMHNUeXR5UHMrQkhLQUxPdElMMGpaVmk3MGgKSkE0bklSVEF6MCtieWRQenhrZFNxNVhPZ0ExWFdkSjRFSy\
          tQTWg0VVEyMXZaU2ticU9WUzU0QzVFSi9BSjZnaQpWQjBuaGR2WHZnUVdlVDI0cjNRK3owVStkTVJZeDRacGxpd3dBQT09Ci0tLS0tRU5EIENFUlRJRklD\
          QVRFIFJFUVVFU1QtLS0tLQo="
