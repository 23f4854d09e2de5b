using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Storage;

internal sealed class VolumeAttributesClassStrategy : ResourceStrategy
{
    public VolumeAttributesClassStrategy() => ReturnsDeletedObject = true;

    protected override void Check(Field document)
    {
        if (document["driverName"].Required())
            document["driverName"].Invalid(NameRules.QualifiedName(document["driverName"].Text.ToLowerInvariant()));
        if (document["parameters"].Required("must contain at least one key/value pair"))
            StorageParameters.Check(document["parameters"]);
    }

    protected override void CheckUpdate(Field document, JsonObject old)
    {
        if (document["driverName"].Text != old.StringAt("driverName"))
            document["driverName"].Forbidden("updates to driverName are forbidden.");
        if (!JsonNode.DeepEquals(document["parameters"].Value, old["parameters"]))
            document["parameters"].Forbidden("updates to parameters are forbidden.");
    }
}
