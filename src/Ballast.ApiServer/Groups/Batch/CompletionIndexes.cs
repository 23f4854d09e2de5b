using System.Globalization;

namespace Ballast.ApiServer.Groups.Batch;

/// <summary>The indexes of a Job, as its success policy and its status list them.</summary>
internal static class CompletionIndexes
{
    /// <summary>Reads <c>1,3-5</c>. Returns what is wrong with it, or null.</summary>
    public static string? Read(string text, long completions, out List<(long First, long Last)> ranges)
    {
        ranges = [];
        if (text.Length == 0)
            return null;
        long? last = null;
        foreach (var interval in text.Split(','))
        {
            var ends = interval.Split('-');
            if (ends.Length > 2)
                return $"the fragment \"{interval}\" violates the requirement that an index interval can have at most two parts "
                    + "separated by '-'";
            if (ReadIndex(ends[0], completions, out var first) is { } firstProblem)
                return firstProblem;
            if (ReadIndex(ends[^1], completions, out var end) is { } endProblem)
                return endProblem;
            if (ends.Length == 2 && first >= end)
                return $"non-increasing order, previous: {first}, current: {end}";
            if (last >= first)
                return $"non-increasing order, previous: {last}, current: {first}";
            last = end;
            ranges.Add((first, end));
        }
        return null;
    }

    private static string? ReadIndex(string text, long completions, out long index)
    {
        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out index))
            return $"cannot convert string to integer for index: \"{text}\"";
        return index >= completions ? $"too large index: \"{text}\"" : null;
    }
}
