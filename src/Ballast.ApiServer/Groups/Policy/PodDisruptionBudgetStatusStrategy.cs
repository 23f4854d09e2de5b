using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Policy;

internal sealed class PodDisruptionBudgetStatusStrategy(IResourceStrategy main)
    : CountsStatusStrategy(main, ["disruptionsAllowed", "currentHealthy", "desiredHealthy", "expectedPods"])
{
    protected override void Check(Field document)
    {
        base.Check(document);
        document["status"]["conditions"].Conditions();
    }
}
