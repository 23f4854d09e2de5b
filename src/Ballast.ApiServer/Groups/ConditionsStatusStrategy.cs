using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups;

/// <summary>A status with conditions in the standard form.</summary>
internal class ConditionsStatusStrategy(IResourceStrategy main) : StatusStrategy(main)
{
    protected override void CheckUpdate(Field document, JsonObject old)
    {
        var conditions = document["status"]["conditions"];
        conditions.UniqueItems("type");
        foreach (var condition in conditions.Items)
        {
            if (condition["type"].Required())
                condition["type"].QualifiedName();
            condition["status"].RequiredOneOf("False", "True", "Unknown");
            condition["reason"].Required();
            condition["message"].MaxLength(32 * 1024);
            condition["lastTransitionTime"].Required();
        }
    }
}
