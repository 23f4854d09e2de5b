using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;

namespace Ballast.ApiServer.Groups.Core;

internal static class LimitRanges
{
    public static ResourceDefinition Definition { get; } =
        BuiltIn
            .Namespaced(
                "v1",
                "limitranges",
                "LimitRange",
                new LimitRangeStrategy { AllowCreateOnUpdate = true },
                [Column.ObjectName, Column.CreatedAt]
            )
            .WithShortNames("limits");
}
