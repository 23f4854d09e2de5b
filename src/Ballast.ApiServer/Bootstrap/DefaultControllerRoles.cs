using Ballast.ApiServer.Authorization.Rbac;
using static Ballast.ApiServer.Bootstrap.RbacTable;

namespace Ballast.ApiServer.Bootstrap;

/// <summary>
/// What each controller of kube-controller-manager may do: a cluster role, bound to the service account of the controller's name.
/// </summary>
internal static class DefaultControllerRoles
{
    public static IReadOnlyList<(DefaultRole Role, BootstrapObject Binding)> All { get; } =
    [
        Controller(
            "attachdetach-controller",
            Allow("list watch", Core, "persistentvolumeclaims persistentvolumes"),
            Allow(Read, Core, "nodes"),
            Allow("patch update", Core, "nodes/status"),
            Allow("list watch", Core, "pods"),
            RecordEvents,
            Allow("create delete get list watch", "storage.k8s.io", "volumeattachments"),
            Allow(Read, "storage.k8s.io", "csidrivers"),
            Allow(Read, "storage.k8s.io", "csinodes")
        ),
        Controller(
            "certificate-controller",
            Allow("delete get list watch", "certificates.k8s.io", "certificatesigningrequests"),
            Allow("update", "certificates.k8s.io", "certificatesigningrequests/approval certificatesigningrequests/status"),
            Allow("approve", "certificates.k8s.io", "signers", names: "kubernetes.io/kube-apiserver-client-kubelet"),
            Allow(
                "sign",
                "certificates.k8s.io",
                "signers",
                names: "kubernetes.io/kube-apiserver-client kubernetes.io/kube-apiserver-client-kubelet kubernetes.io/kubelet-serving "
                    + "kubernetes.io/legacy-unknown"
            ),
            Allow("create", "authorization.k8s.io", "subjectaccessreviews"),
            RecordEvents
        ),
        Controller(
            "clusterrole-aggregation-controller",
            Allow("escalate get list patch update watch", "rbac.authorization.k8s.io", "clusterroles")
        ),
        Controller(
            "cronjob-controller",
            Allow("get list update watch", "batch", "cronjobs"),
            Allow("create delete get list patch update watch", "batch", "jobs"),
            Allow("update", "batch", "cronjobs/status"),
            Allow("update", "batch", "cronjobs/finalizers"),
            Allow("delete list watch", Core, "pods"),
            RecordEvents
        ),
        Controller(
            "daemon-set-controller",
            Allow(Read, "apps extensions", "daemonsets"),
            Allow("update", "apps extensions", "daemonsets/status"),
            Allow("update", "apps extensions", "daemonsets/finalizers"),
            Allow("list watch", Core, "nodes"),
            Allow("create delete list patch watch", Core, "pods"),
            Allow("create", Core, "pods/binding"),
            Allow("create delete get list patch update watch", "apps", "controllerrevisions"),
            RecordEvents
        ),
        Controller(
            "deployment-controller",
            Allow("get list update watch", "apps extensions", "deployments"),
            Allow("update", "apps extensions", "deployments/status"),
            Allow("update", "apps extensions", "deployments/finalizers"),
            Allow("create delete get list patch update watch", "apps extensions", "replicasets"),
            Allow("get list update watch", Core, "pods"),
            RecordEvents
        ),
        Controller(
            "device-taint-eviction-controller",
            Allow("delete get list watch", Core, "pods"),
            Allow("patch update", Core, "pods/status"),
            Allow(Read, "resource.k8s.io", "resourceclaims"),
            Allow(Read, "resource.k8s.io", "resourceslices"),
            Allow(Read, "resource.k8s.io", "deviceclasses"),
            RecordEvents
        ),
        Controller(
            "disruption-controller",
            Allow(Read, "apps extensions", "deployments"),
            Allow(Read, "apps extensions", "replicasets"),
            Allow(Read, Core, "replicationcontrollers"),
            Allow(Read, "policy", "poddisruptionbudgets"),
            Allow(Read, "apps", "statefulsets"),
            Allow("update", "policy", "poddisruptionbudgets/status"),
            Allow("patch update", Core, "pods/status"),
            Allow("get", "*", "*/scale"),
            RecordEvents
        ),
        Controller(
            "endpoint-controller",
            Allow(Read, Core, "pods services"),
            Allow("create delete get list update watch", Core, "endpoints"),
            Allow("create", Core, "endpoints/restricted"),
            RecordEvents
        ),
        Controller(
            "endpointslice-controller",
            Allow(Read, Core, "nodes pods services"),
            Allow("update", Core, "services/finalizers"),
            Allow("create delete get list update watch", "discovery.k8s.io", "endpointslices"),
            Allow("create", "discovery.k8s.io", "endpointslices/restricted"),
            RecordEvents
        ),
        Controller(
            "endpointslicemirroring-controller",
            Allow(Read, Core, "endpoints services"),
            Allow("update", Core, "services/finalizers"),
            Allow("update", Core, "endpoints/finalizers"),
            Allow("create delete get list update watch", "discovery.k8s.io", "endpointslices"),
            Allow("create", "discovery.k8s.io", "endpointslices/restricted"),
            RecordEvents
        ),
        Controller(
            "ephemeral-volume-controller",
            Allow(Read, Core, "pods"),
            Allow("update", Core, "pods/finalizers"),
            Allow("create get list watch", Core, "persistentvolumeclaims"),
            RecordEvents
        ),
        Controller(
            "expand-controller",
            Allow("get list patch update watch", Core, "persistentvolumes"),
            Allow("patch update", Core, "persistentvolumeclaims/status"),
            Allow(Read, Core, "persistentvolumeclaims"),
            RecordEvents
        ),
        Controller("generic-garbage-collector", Allow("delete get list patch update watch", "*", "*"), RecordEvents),
        Controller(
            "horizontal-pod-autoscaler",
            Allow(Read, "autoscaling", "horizontalpodautoscalers"),
            Allow("update", "autoscaling", "horizontalpodautoscalers/status"),
            Allow("get update", "*", "*/scale"),
            Allow("list watch", Core, "pods"),
            Allow("list watch", "metrics.k8s.io", "pods"),
            Allow(Read, "custom.metrics.k8s.io", "*"),
            Allow(Read, "external.metrics.k8s.io", "*"),
            RecordEvents
        ),
        Controller(
            "job-controller",
            Allow("get list patch update watch", "batch", "jobs"),
            Allow("update", "batch", "jobs/status"),
            Allow("update", "batch", "jobs/finalizers"),
            Allow("create delete list patch watch", Core, "pods"),
            RecordEvents
        ),
        Controller(
            "legacy-service-account-token-cleaner",
            Allow("get", Core, "configmaps", names: "kube-apiserver-legacy-service-account-token-tracking"),
            Allow("delete patch", Core, "secrets")
        ),
        Controller(
            "namespace-controller",
            Allow("delete get list watch", Core, "namespaces"),
            Allow("update", Core, "namespaces/finalize namespaces/status"),
            Allow("delete deletecollection get list watch", "*", "*")
        ),
        Controller(
            "node-controller",
            Allow("delete get list patch update watch", Core, "nodes"),
            Allow("patch update", Core, "nodes/status"),
            Allow("patch update", Core, "pods/status"),
            Allow("delete get list watch", Core, "pods"),
            RecordEvents
        ),
        Controller(
            "persistent-volume-binder",
            Allow("create delete get list update watch", Core, "persistentvolumes"),
            Allow("update", Core, "persistentvolumes/status"),
            Allow("get list update watch", Core, "persistentvolumeclaims"),
            Allow("update", Core, "persistentvolumeclaims/status"),
            Allow("create delete get list watch", Core, "pods"),
            Allow(Read, "storage.k8s.io", "storageclasses"),
            Allow("list watch", Core, "nodes"),
            RecordEvents,
            Allow("watch", Core, "events")
        ),
        Controller(
            "pod-garbage-collector",
            Allow("delete list watch", Core, "pods"),
            Allow(Read, Core, "nodes"),
            Allow("patch", Core, "pods/status")
        ),
        Controller("pv-protection-controller", Allow("get list update watch", Core, "persistentvolumes"), RecordEvents),
        Controller(
            "pvc-protection-controller",
            Allow("get list update watch", Core, "persistentvolumeclaims"),
            Allow("update", Core, "persistentvolumeclaims/status"),
            Allow(Read, Core, "pods"),
            RecordEvents
        ),
        Controller(
            "replicaset-controller",
            Allow("get list update watch", "apps extensions", "replicasets"),
            Allow("update", "apps extensions", "replicasets/status"),
            Allow("update", "apps extensions", "replicasets/finalizers"),
            Allow("create delete list patch watch", Core, "pods"),
            RecordEvents
        ),
        Controller(
            "replication-controller",
            Allow("get list update watch", Core, "replicationcontrollers"),
            Allow("update", Core, "replicationcontrollers/status"),
            Allow("update", Core, "replicationcontrollers/finalizers"),
            Allow("create delete list patch watch", Core, "pods"),
            RecordEvents
        ),
        Controller(
            "resource-claim-controller",
            Allow(Read, Core, "pods"),
            Allow("update", Core, "pods/finalizers"),
            Allow("create delete get list watch", "resource.k8s.io", "resourceclaims"),
            Allow("patch update", "resource.k8s.io", "resourceclaims resourceclaims/status"),
            Allow("patch update", Core, "pods/status"),
            RecordEvents,
            Allow("patch update", "resource.k8s.io", "resourceclaims/binding")
        ),
        Controller("resourcequota-controller", Allow("list watch", "*", "*"), Allow("update", Core, "resourcequotas/status"), RecordEvents),
        Controller("root-ca-cert-publisher", Allow("create update", Core, "configmaps"), RecordEvents),
        Controller("route-controller", Allow("list watch", Core, "nodes"), Allow("patch", Core, "nodes/status"), RecordEvents),
        Controller(
            "selinux-warning-controller",
            RecordEvents,
            Allow(Read, Core, "persistentvolumes"),
            Allow(Read, Core, "persistentvolumeclaims"),
            Allow(Read, Core, "pods"),
            Allow(Read, "storage.k8s.io", "csidrivers")
        ),
        Controller("service-account-controller", Allow("create", Core, "serviceaccounts"), RecordEvents),
        Controller("service-ca-cert-publisher", Allow("create update", Core, "configmaps"), RecordEvents),
        Controller(
            "service-cidrs-controller",
            Allow("get list patch update watch", "networking.k8s.io", "servicecidrs"),
            Allow("patch update", "networking.k8s.io", "servicecidrs/finalizers"),
            Allow("patch update", "networking.k8s.io", "servicecidrs/status"),
            Allow(Read, "networking.k8s.io", "ipaddresses"),
            RecordEvents
        ),
        Controller(
            "service-controller",
            Allow(Read, Core, "services"),
            Allow("patch update", Core, "services/status"),
            Allow("list watch", Core, "nodes"),
            RecordEvents
        ),
        Controller(
            "statefulset-controller",
            Allow("list watch", Core, "pods"),
            Allow(Read, "apps", "statefulsets"),
            Allow("update", "apps", "statefulsets/status"),
            Allow("update", "apps", "statefulsets/finalizers"),
            Allow("create delete get patch update", Core, "pods"),
            Allow("create delete get list patch update watch", "apps", "controllerrevisions"),
            Allow("create get list watch", Core, "persistentvolumeclaims"),
            Allow("delete update", Core, "persistentvolumeclaims"),
            Allow("update", Core, "pods/finalizers"),
            RecordEvents
        ),
        Controller("ttl-after-finished-controller", Allow("delete get list watch", "batch", "jobs"), RecordEvents),
        Controller("ttl-controller", Allow("list patch update watch", Core, "nodes"), RecordEvents),
        Controller(
            "validatingadmissionpolicy-status-controller",
            Allow(Read, "admissionregistration.k8s.io", "validatingadmissionpolicies"),
            Allow("get patch update", "admissionregistration.k8s.io", "validatingadmissionpolicies/status"),
            RecordEvents
        ),
        Controller(
            "volumeattributesclass-protection-controller",
            Allow(Read, Core, "persistentvolumeclaims"),
            Allow(Read, Core, "persistentvolumes"),
            Allow("get list update watch", "storage.k8s.io", "volumeattributesclasses"),
            RecordEvents
        ),
    ];

    private static (DefaultRole, BootstrapObject) Controller(string name, params PolicyRule[] rules) =>
        (Role("system:controller:" + name, rules), Bind("system:controller:" + name, SystemAccount(name)));
}
