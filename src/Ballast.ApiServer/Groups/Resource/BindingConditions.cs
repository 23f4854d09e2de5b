using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Resource;

/// <summary>The conditions of a device that a pod's binding waits for, or fails on.</summary>
internal static class BindingConditions
{
    private const int MaxConditions = 4;

    public static bool AreWrongIn(JsonNode device) => device is JsonObject fields && Field.Collect(fields, Check).Count > 0;

    public static void Check(Field device)
    {
        CheckCounts(device);
        var awaited = device["bindingConditions"];
        var failures = device["bindingFailureConditions"];
        var seen = new HashSet<string>();
        foreach (var condition in awaited.Items.Concat(failures.Items))
        {
            if (condition.Required())
                condition.QualifiedName();
            if (!seen.Add(condition.Text))
                condition.Duplicate();
        }
        if (awaited.IsEmpty != failures.IsEmpty)
            (awaited.IsEmpty ? awaited : failures).Missing("bindingConditions and bindingFailureConditions must be set together");
    }

    /// <summary>An allocation is held to no more: it copies the conditions of a slice that may have been stored unchecked.</summary>
    public static void CheckCounts(Field device)
    {
        device["bindingConditions"].MaxItems(MaxConditions);
        device["bindingFailureConditions"].MaxItems(MaxConditions);
    }
}
