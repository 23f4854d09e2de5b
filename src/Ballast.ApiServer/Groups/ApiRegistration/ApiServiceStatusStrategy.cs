using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.ApiRegistration;

internal sealed class ApiServiceStatusStrategy(IResourceStrategy main) : StatusStrategy(main)
{
    public override IReadOnlyList<string> KeptMetadata => AllMetadata;

    protected override void Check(Field document)
    {
        foreach (var condition in document["status"]["conditions"].Items)
            condition["status"].RequiredOneOf("True", "False", "Unknown");
    }
}
