using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups;

/// <summary>A status with conditions in the standard form, whose writer cannot change the metadata.</summary>
internal class ConditionsStatusStrategy(IResourceStrategy main) : StatusStrategy(main)
{
    public override IReadOnlyList<string> KeptMetadata => AllMetadata;

    protected override void Check(Field document) => document["status"]["conditions"].Conditions();
}
