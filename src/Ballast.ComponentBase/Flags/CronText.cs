using System.Globalization;

namespace Ballast.ComponentBase.Flags;

/// <summary>Rewrites a schedule that Kubernetes accepts into one with the same times that Cronos, our parser, accepts too.</summary>
public static class CronText
{
    /// <summary>Cronos recurses for each item of a list, and a stack overflow ends the process.</summary>
    private const int MostItems = 256;

    private static readonly (int First, int Last)[] Ranges = [(0, 59), (0, 23), (1, 31), (1, 12), (0, 6)];

    /// <summary>Five fields with one space between them. A name like <c>@daily</c> stays as it is.</summary>
    /// <exception cref="FormatException">It is not a schedule. Most mistakes are left for the parser to find.</exception>
    public static string Normalize(string text)
    {
        var fields = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (fields is [['@', ..]])
            return fields[0];
        return fields.Length == Ranges.Length
            ? string.Join(' ', fields.Zip(Ranges, Field))
            : throw new FormatException($"expected exactly 5 fields, found {fields.Length}: [{string.Join(' ', fields)}]");
    }

    private static string Field(string field, (int First, int Last) range)
    {
        var items = field.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(item => Item(item, range)).ToArray();
        if (items.Length > MostItems)
            throw new FormatException($"a field may list at most {MostItems} items");
        return items.Length == 0 ? field
            : items.Contains("*") ? "*"
            : string.Join(',', items);
    }

    private static string Item(string item, (int First, int Last) range)
    {
        // Jenkins' "H" makes Cronos throw something other than a FormatException.
        if (item[0] is 'H' or 'h')
            throw new FormatException($"failed to parse int from {item}");
        if (
            item.Split('/') is not [var span, var every]
            || !int.TryParse(every, NumberStyles.None, CultureInfo.InvariantCulture, out var step)
        )
            return item == "?" ? "*" : item;
        var isAny = span is "*" or "?";
        if (isAny && step == 1)
            return "*";
        // An open end is spelled out: for Cronos the week ends with 7, a second Sunday.
        var bounds = isAny ? [$"{range.First}", $"{range.Last}"] : span.Split('-', 2);
        return step > range.Last ? bounds[0] : $"{bounds[0]}-{(bounds is [_, var last] ? last : $"{range.Last}")}/{step}";
    }
}
