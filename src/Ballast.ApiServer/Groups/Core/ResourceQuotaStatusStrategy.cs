using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

internal sealed class ResourceQuotaStatusStrategy(IResourceStrategy main) : StatusStrategy(main)
{
    protected override void Check(Field document)
    {
        foreach (var (name, quantity) in document["status"]["hard"].Entries.Concat(document["status"]["used"].Entries))
        {
            ResourceRequirements.CheckName(name, quantity);
            quantity.NonNegativeQuantity();
        }
    }
}
