using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.ApiMachinery.Validation;

namespace Ballast.ApiServer.Registry.Validation;

/// <summary>Keeps an object writable that was stored under laxer rules, by an earlier release or by upstream's server.</summary>
internal static partial class Ratchet
{
    /// <summary>Reports only the errors that <paramref name="old"/> does not have too. A faulty item may move in its list.</summary>
    public static void Ratcheted(this Field document, JsonObject old, Action<Field> check)
    {
        var errors = Field.Collect(document.Object!, check);
        if (errors.Count == 0)
            return;
        var stored = Field.Collect(old, check).Select(WithoutIndexes).ToList();
        foreach (var error in errors.Where(error => !stored.Remove(WithoutIndexes(error))))
            document.Add(error);
    }

    private static FieldError WithoutIndexes(FieldError error) => error with { Field = Index().Replace(error.Field, "") };

    [GeneratedRegex(@"\[[0-9]+\]")]
    private static partial Regex Index();
}
