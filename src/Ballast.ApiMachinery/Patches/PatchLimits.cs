using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.Patches;

/// <summary>
/// Limits on the combined effect of a JSON patch's operations. Individually harmless ones can nest a document in itself until the stack
/// overflows, double it to any size, or shift large lists for every item.
/// </summary>
internal sealed class PatchLimits
{
    private const int MaxCopiedBytes = 3 * 1024 * 1024;

    // About a second. Ten thousand operations on a list of as many items are half of it.
    private const long MaxSteps = 200_000_000;

    // Each value takes far more memory than its JSON text.
    private const int MaxCopiedValues = ValueCount.MaxObjectsInLists;

    private long _copied;
    private long _copiedValues;
    private long _steps;

    /// <summary>Counts a copy that makes the document longer.</summary>
    /// <exception cref="StatusException">Unprocessable: a limit was exceeded. The other methods throw it too.</exception>
    public void Copy(JsonNode? value)
    {
        var before = _steps;
        Walk(value, 0);
        _copiedValues += _steps - before;
        Check(_copiedValues <= MaxCopiedValues);
        _copied += value?.ToJsonString().Length ?? 4;
        Check(_copied <= MaxCopiedBytes);
    }

    /// <summary>Counts a change to an object or list, which may shift all later entries.</summary>
    public void Change(int fields)
    {
        _steps += fields;
        Check(_steps <= MaxSteps);
    }

    /// <summary>Checks that the value placed at <paramref name="path"/> nests no deeper than a client could have sent.</summary>
    public void Place(JsonPointer path, JsonNode? value) => Walk(value, path.Depth);

    /// <remarks>By index, because each <c>foreach</c> would allocate an enumerator, and a patch can move one value many times.</remarks>
    private void Walk(JsonNode? value, int depth)
    {
        CancellationScope.ThrowIfCanceled();
        if (value is not (JsonObject or JsonArray))
            return;
        Check(depth < JsonText.MaxDepth);
        if (value is JsonObject map)
        {
            Change(map.Count);
            for (var i = 0; i < map.Count; i++)
                Walk(map.GetAt(i).Value, depth + 1);
        }
        else if (value is JsonArray list)
        {
            Change(list.Count);
            for (var i = 0; i < list.Count; i++)
                Walk(list[i], depth + 1);
        }
    }

    private static void Check(bool isWithin)
    {
        if (!isWithin)
            throw StatusException.Unprocessable();
    }
}
