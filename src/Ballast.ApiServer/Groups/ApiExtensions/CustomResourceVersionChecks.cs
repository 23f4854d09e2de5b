using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Groups.ApiExtensions.Rules;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.ApiExtensions;

/// <summary>Validates <c>spec.versions</c> of a CRD.</summary>
internal static class CustomResourceVersionChecks
{
    private const int MaxSelectableFields = 8;
    private static readonly FieldPath Shared = FieldPath.Of("spec").Child("validation", "openAPIV3Schema");

    public static void Check(Field versions)
    {
        var seen = new HashSet<string>();
        var storage = 0;
        var unique = true;
        foreach (var version in versions.Items)
        {
            version["name"].Invalid(NameRules.Dns1035Label(version["name"].Text));
            unique &= seen.Add(version["name"].Text);
            storage += version["storage"].IsTrue ? 1 : 0;
            CheckSubresources(version["subresources"]);
            foreach (var column in version["additionalPrinterColumns"].Items)
                CheckColumn(column);
            CheckSelectableFields(version);
            if (version["deprecationWarning"].IsPresent && !version["deprecated"].IsTrue)
                version["deprecationWarning"].Invalid("can only be set for deprecated versions");
        }
        CheckSchemas([.. versions.Items.Select(v => v["schema"]["openAPIV3Schema"])]);
        if (!unique)
            versions.Invalid("must contain unique version names");
        if (storage != 1)
            versions.Invalid("must have exactly one version marked as storage version");
    }

    private static void CheckSchemas(IReadOnlyList<Field> schemas)
    {
        foreach (var schema in schemas.Where(s => s.Object is null))
            schema.Missing();
        // Upstream uses a different field path for a schema shared by all versions.
        var isShared = schemas.Count > 0 && schemas.All(s => JsonNode.DeepEquals(s.Value, schemas[0].Value));
        foreach (var schema in isShared ? [schemas[0].At(Shared)] : schemas)
            if (schema.Object is not null)
                StructuralSchema.Check(schema);
    }

    private static void CheckSubresources(Field subresources)
    {
        var scale = subresources["scale"];
        if (!scale.IsPresent)
            return;
        CheckScalePath(scale["specReplicasPath"], true, "should be a json path under .spec", ".spec.");
        CheckScalePath(scale["statusReplicasPath"], true, "should be a json path under .status", ".status.");
        CheckScalePath(scale["labelSelectorPath"], false, "should be a json path under either .status or .spec", ".spec.", ".status.");
    }

    private static void CheckScalePath(Field path, bool required, string under, params string[] roots)
    {
        if (path.IsEmpty)
        {
            if (required)
                path.Missing();
        }
        else if (!path.Text.StartsWith('.'))
        {
            path.Invalid("must be a simple json path starting with .");
        }
        else if (!roots.Any(r => path.Text.StartsWith(r, StringComparison.Ordinal)))
        {
            path.Invalid(under);
        }
    }

    private static void CheckColumn(Field column)
    {
        _ = column["name"].Required();
        if (column["type"].Required() && column["type"].Text is not ("boolean" or "date" or "integer" or "number" or "string"))
            column["type"].Invalid("must be one of boolean,date,integer,number,string");
        if (column["format"].Text is not ("" or "byte" or "date" or "date-time" or "double" or "float" or "int32" or "int64" or "password"))
            column["format"].Invalid("must be one of byte,date,date-time,double,float,int32,int64,password");
        if (column["jsonPath"].Required() && !column["jsonPath"].Text.StartsWith('.'))
            column["jsonPath"].Invalid("must be a simple json path starting with .");
    }

    private static void CheckSelectableFields(Field version)
    {
        var fields = version["selectableFields"];
        fields.MaxItems(MaxSelectableFields);
        var seen = new HashSet<string>();
        foreach (var field in fields.Items)
        {
            var path = field["jsonPath"];
            if (!path.Required() || version["schema"]["openAPIV3Schema"].Object is not { } schema)
                continue;
            if (path.Text.Contains('[', StringComparison.Ordinal))
                path.Invalid("is an invalid path: array notation is not allowed");
            else if (!path.Text.StartsWith('.'))
                path.Invalid($"is an invalid path: expected [ or . but got: {path.Text.Split('.')[0]}");
            else if (path.Text.StartsWith(".metadata.", StringComparison.Ordinal))
                path.Invalid("must not point to fields in metadata");
            else if (SchemaPath.Find(schema, path.Text) is not { } found)
                path.Invalid("is an invalid path: does not refer to a valid field");
            else if (found.Schema["type"]?.ToString() is not ("string" or "boolean" or "integer"))
                path.Invalid(
                    "must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed."
                );
            if (!seen.Add(path.Text))
                path.Duplicate();
        }
    }
}
