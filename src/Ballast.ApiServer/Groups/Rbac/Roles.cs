using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;

namespace Ballast.ApiServer.Groups.Rbac;

internal static class Roles
{
    public static ResourceDefinition Definition { get; } =
        BuiltIn.Namespaced(
            "rbac.authorization.k8s.io/v1",
            "roles",
            "Role",
            new RoleStrategy(namespaced: true) { AllowCreateOnUpdate = true },
            [Column.ObjectName, Column.CreatedAt]
        );
}
