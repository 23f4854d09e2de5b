using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Batch;

/// <summary>When an indexed Job has succeeded before all of its indexes have.</summary>
internal static class SuccessPolicyValidation
{
    private const int MaxRules = 20;
    private const int MaxIndexesLength = 64 * 1024;

    public static void Check(Field policy, long completions)
    {
        policy["rules"].Required("at least one rules must be specified when the successPolicy is specified");
        policy["rules"].MaxItems(MaxRules);
        foreach (var rule in policy["rules"].Items)
            CheckRule(rule, completions);
    }

    private static void CheckRule(Field rule, long completions)
    {
        var count = rule["succeededCount"];
        var indexes = rule["succeededIndexes"];
        if (!count.IsPresent && !indexes.IsPresent)
            rule.Missing("at least one of succeededCount or succeededIndexes must be specified");
        long named = 0;
        if (indexes.IsPresent)
        {
            indexes.MaxLength(MaxIndexesLength);
            if (CompletionIndexes.Read(indexes.Text, completions, out var ranges) is { } problem)
                indexes.Invalid($"error parsing succeededIndexes: {problem}");
            named = ranges.Sum(range => range.Last - range.First + 1);
        }
        count.NonNegative();
        if (count.Number > completions)
            count.Invalid($"must be less than or equal to {completions} (the number of specified completions)");
        if (indexes.IsPresent && count.Number > named)
            count.Invalid($"must be less than or equal to {named} (the number of indexes in the specified succeededIndexes field)");
    }
}
