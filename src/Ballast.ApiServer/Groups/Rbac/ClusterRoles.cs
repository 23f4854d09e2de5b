using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;

namespace Ballast.ApiServer.Groups.Rbac;

internal static class ClusterRoles
{
    public static ResourceDefinition Definition { get; } =
        BuiltIn.ClusterScoped(
            "rbac.authorization.k8s.io/v1",
            "clusterroles",
            "ClusterRole",
            new RoleStrategy(namespaced: false) { AllowCreateOnUpdate = true },
            [Column.ObjectName, Column.CreatedAt]
        );
}
