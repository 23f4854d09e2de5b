using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.Setup;

/// <summary>What <c>profile: cis</c> needs on a host before a component starts.</summary>
internal static class CisFiles
{
    public const string AuditPolicy = """
        apiVersion: audit.k8s.io/v1
        kind: Policy
        omitStages: [RequestReceived]
        omitManagedFields: true
        rules:
        # Health checks, discovery and the components' heartbeats would push all else out of the log.
        - level: None
          nonResourceURLs: [/healthz*, /livez*, /readyz*, /version, /api, /api/*, /apis, /apis/*]
        - level: None
          userGroups: [system:nodes]
          resources: [{group: coordination.k8s.io, resources: [leases]}]
        - level: None
          users: [system:kube-controller-manager, system:kube-scheduler, ballast:backup-controller]
          resources: [{group: coordination.k8s.io, resources: [leases]}]
        - level: Request
          verbs: [create, update, patch, delete, deletecollection]
          resources: [{group: rbac.authorization.k8s.io}]
        # Never the content: it may be a Secret or a token.
        - level: Metadata

        """;

    private static string AddUser => EmbeddedScript.Read(typeof(CisFiles), "add-etcd-user.sh");

    private static string HandOver => EmbeddedScript.Read(typeof(CisFiles), "hand-over-etcd-data.sh");

    /// <exception cref="ClusterException">etcd's folder cannot be given to its user.</exception>
    public static void Prepare(ClusterConfiguration cluster, string component, HostPaths paths)
    {
        if (!cluster.HasCisProfile)
            return;
        if (component == "kube-apiserver")
            AtomicFile.Folder(Path.GetDirectoryName(paths.AuditLog)!);
        else if (component == "etcd")
        {
            AtomicFile.Folder(paths.EtcdData);
            // Hosts that share a machine add no user to it.
            if (
                new ProcessSpec("sh", "-ec", paths.Root == "/" ? $"{AddUser}\n{HandOver}" : HandOver, paths.EtcdData).Run().Failure is
                { } failure
            )
                throw new ClusterException($"{paths.EtcdData} cannot be given to the user etcd: {failure}");
        }
    }
}
