using Ballast.ApiServer.Groups.AdmissionRegistration;
using Ballast.ApiServer.Groups.ApiExtensions;
using Ballast.ApiServer.Groups.ApiRegistration;
using Ballast.ApiServer.Groups.Apps;
using Ballast.ApiServer.Groups.Authentication;
using Ballast.ApiServer.Groups.Authorization;
using Ballast.ApiServer.Groups.Autoscaling;
using Ballast.ApiServer.Groups.Batch;
using Ballast.ApiServer.Groups.Certificates;
using Ballast.ApiServer.Groups.Coordination;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Groups.Discovery;
using Ballast.ApiServer.Groups.FlowControl;
using Ballast.ApiServer.Groups.Networking;
using Ballast.ApiServer.Groups.Node;
using Ballast.ApiServer.Groups.Policy;
using Ballast.ApiServer.Groups.Rbac;
using Ballast.ApiServer.Groups.Resource;
using Ballast.ApiServer.Groups.Scheduling;
using Ballast.ApiServer.Groups.Storage;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Groups;

/// <summary>The resources that come with the server, in discovery's order.</summary>
/// <remarks>
/// This list decides what is served, and not the package KubernetesClient, whose models are those of the newest version. A server leaves
/// out the fields that <c>merge-semantics.txt</c> marks as newer than its own.
/// </remarks>
public static class BuiltInResources
{
    /// <param name="catalog">Where handlers find the stores of other resources once the server runs.</param>
    /// <param name="handlers">
    /// What other parts of the server serve, by <c>resource</c> or <c>resource/subresource</c>: <c>serviceaccounts/token</c>,
    /// <c>tokenreviews.authentication.k8s.io</c>, <c>pods/log</c> … One that is missing is listed in discovery, and answers 501.
    /// </param>
    /// <param name="options">The operator's settings.</param>
    /// <param name="raw">Where node ports are allocated.</param>
    /// <param name="time">For the times that handlers write.</param>
    public static IReadOnlyList<ResourceDefinition> All(
        IResourceCatalog catalog,
        IReadOnlyDictionary<string, ISubresourceHandler> handlers,
        BuiltInOptions options,
        IRawStore raw,
        TimeProvider time
    )
    {
        var allocation = new ServiceAllocation(
            new ClusterIPAllocator(catalog, Random.Shared),
            new NodePortAllocator(raw, options.NodePorts, Random.Shared)
        );
        var gates = options.Gates;
        var binding = new PodBinding(catalog, time);
        return
        [
            Bindings.Definition(binding),
            ComponentStatuses.Definition(Served("componentstatuses")),
            ConfigMaps.Definition,
            Endpoints.Definition(new(options.IsOnLoopback)),
            Events.Events.Core(options.EventTtl),
            LimitRanges.Definition,
            Namespaces.Definition,
            Nodes.Definition(Served("nodes/proxy")),
            PersistentVolumeClaims.Definition,
            PersistentVolumes.Definition(time),
            Pods.Definition(
                new(
                    binding,
                    new PodEviction(catalog, time),
                    Served("pods/attach"),
                    Served("pods/exec"),
                    Served("pods/log"),
                    Served("pods/portforward"),
                    Served("pods/proxy")
                ),
                gates.Version
            ),
            PodTemplates.Definition,
            ReplicationControllers.Definition,
            ResourceQuotas.Definition,
            Secrets.Definition,
            ServiceAccounts.Definition(Served("serviceaccounts/token")),
            Services.Definition(allocation, Served("services/proxy")),
            ApiServices.Definition,
            ControllerRevisions.Definition,
            DaemonSets.Definition,
            Deployments.Definition,
            ReplicaSets.Definition,
            StatefulSets.Definition(gates),
            Events.Events.EventsGroup(options.EventTtl),
            Reviews.SelfSubject(Served("selfsubjectreviews.authentication.k8s.io")),
            Reviews.Token(Served("tokenreviews.authentication.k8s.io")),
            AccessReviews.LocalSubject(Served("localsubjectaccessreviews.authorization.k8s.io")),
            AccessReviews.SelfSubject(Served("selfsubjectaccessreviews.authorization.k8s.io")),
            AccessReviews.SelfSubjectRules(Served("selfsubjectrulesreviews.authorization.k8s.io")),
            AccessReviews.Subject(Served("subjectaccessreviews.authorization.k8s.io")),
            HorizontalPodAutoscalers.Definition(gates),
            CronJobs.Definition,
            Jobs.Definition,
            CertificateSigningRequests.Definition(time) with
            {
                Effects = options.Issuance,
            },
            IngressClasses.Definition,
            Ingresses.Definition,
            IPAddresses.Definition,
            NetworkPolicies.Definition,
            ServiceCidrs.Definition,
            PodDisruptionBudgets.Definition,
            ClusterRoleBindings.Definition,
            ClusterRoles.Definition,
            RoleBindings.Definition,
            Roles.Definition,
            CsiDrivers.Definition(gates),
            CsiNodes.Definition,
            CsiStorageCapacities.Definition,
            StorageClasses.Definition(gates.Version),
            VolumeAttachments.Definition,
            VolumeAttributesClasses.Definition,
            MutatingAdmissionPolicies.Definition,
            MutatingAdmissionPolicyBindings.Definition,
            MutatingWebhookConfigurations.Definition(gates.Version),
            ValidatingAdmissionPolicies.Definition,
            ValidatingAdmissionPolicyBindings.Definition,
            ValidatingWebhookConfigurations.Definition(gates.Version),
            CustomResourceDefinitions.Definition(gates.Version, time),
            PriorityClasses.Definition,
            Leases.Definition,
            RuntimeClasses.Definition,
            EndpointSlices.Definition(new(options.IsOnLoopback)),
            DeviceClasses.Definition,
            ResourceClaims.Definition,
            ResourceClaimTemplates.Definition,
            ResourceSlices.Definition(gates.Version, time),
            FlowSchemas.Definition,
            PriorityLevelConfigurations.Definition,
        ];

        ISubresourceHandler Served(string name) => handlers.GetValueOrDefault(name) ?? new UnservedSubresource();
    }
}
