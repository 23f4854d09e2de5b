using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>Claim status updates from the binder and the resizer.</summary>
internal sealed class PersistentVolumeClaimStatusStrategy(IResourceStrategy main) : StatusStrategy(main)
{
    public override void Default(JsonObject document)
    {
        base.Default(document);
        document.ObjectAt("status").SetDefault("phase", "Pending");
    }

    protected override void Check(Field document)
    {
        var status = document["status"];
        var allocated = status["allocatedResources"];
        var resizes = status["allocatedResourceStatuses"];
        foreach (var (_, quantity) in status["capacity"].Entries.Concat(allocated.Entries))
            quantity.NonNegativeQuantity();
        CheckNames(allocated);
        CheckNames(resizes);
        foreach (var (_, resize) in resizes.Entries)
            resize
                .At(resizes.Path)
                .OneOf(
                    "ControllerResizeInProgress",
                    "ControllerResizeInfeasible",
                    "NodeResizeInProgress",
                    "NodeResizeInfeasible",
                    "NodeResizePending"
                );
    }

    private static void CheckNames(Field resources)
    {
        foreach (var name in resources.Entries.Select(entry => resources with { Value = entry.Key }))
        {
            name.QualifiedName();
            if (!ResourceRequirements.IsExtended(name.Text))
                name.OneOf("storage");
        }
    }
}
