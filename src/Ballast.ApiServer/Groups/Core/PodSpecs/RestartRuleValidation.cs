using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>A container's own restart policy and its rules (KEP-5307).</summary>
internal static class RestartRuleValidation
{
    public static void Check(Field container)
    {
        container["restartPolicy"].OneOf("Always", "Never", "OnFailure");
        var rules = container["restartPolicyRules"];
        if (rules.IsEmpty)
            return;
        container["restartPolicy"].Required("must specify restartPolicy when restart rules are used");
        rules.MaxItems(20);
        foreach (var rule in rules.Items)
        {
            rule["action"].RequiredOneOf("Restart", "RestartAllContainers");
            if (rule["exitCodes"].Required("must be specified"))
                rule["exitCodes"]["operator"].RequiredOneOf("In", "NotIn");
            rule["exitCodes"]["values"].MaxItems(255);
        }
    }
}
