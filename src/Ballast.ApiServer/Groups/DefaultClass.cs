using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiServer.Groups;

/// <summary>Which of several classes is the default.</summary>
internal static class DefaultClass
{
    /// <summary>
    /// The newest annotated class, so that a new default can be set before the old one is removed. Null if there is none.
    /// </summary>
    public static JsonObject? Newest(IEnumerable<JsonObject> classes, params string[] annotations) =>
        classes
            .Where(c => annotations.Any(a => c.Annotations?.StringAt(a) == "true"))
            .OrderByDescending(c => c.Metadata.StringAt("creationTimestamp") ?? "", StringComparer.Ordinal)
            .ThenBy(c => c.Name, StringComparer.Ordinal)
            .FirstOrDefault();
}
