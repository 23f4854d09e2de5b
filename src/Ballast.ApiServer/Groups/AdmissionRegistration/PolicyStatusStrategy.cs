using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.AdmissionRegistration;

internal sealed class PolicyStatusStrategy(IResourceStrategy main) : ConditionsStatusStrategy(main)
{
    protected override void Check(Field document)
    {
        base.Check(document);
        foreach (var warning in document["status"]["typeChecking"]["expressionWarnings"].Items)
        {
            warning["warning"].Required();
            warning["fieldRef"].Required();
        }
    }
}
