using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.FlowControl;

internal sealed class FlowControlStatusStrategy(IResourceStrategy main) : StatusStrategy(main)
{
    public override IReadOnlyList<string> KeptMetadata => AllMetadata;

    protected override void Check(Field document)
    {
        var conditions = document["status"]["conditions"];
        conditions.UniqueItems("type");
        foreach (var condition in conditions.Items)
            condition["type"].Required();
    }
}
