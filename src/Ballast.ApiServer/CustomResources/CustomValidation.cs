using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Groups.ApiExtensions.Rules;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.CustomResources;

/// <summary>What the objects of one version are validated by. It is read when the first is written. Thread-safe.</summary>
internal sealed class CustomValidation(CustomSchema schema, string apiVersion)
{
    private readonly Lazy<(Schema Schema, CustomResourceRules? Rules)> _read = new(
        () =>
        {
            var own = SchemaReader.Read(schema.ToDocument());
            return (own, CustomResourceRules.Of(own));
        },
        LazyThreadSafetyMode.PublicationOnly
    );

    /// <summary>With the CRD's own schema of <c>metadata</c>; everything but validation uses the standard one.</summary>
    public Schema Schema => _read.Value.Schema;

    /// <summary>Null if the version has none.</summary>
    public CustomResourceRules? Rules => _read.Value.Rules;

    /// <summary>The objects name the storage version by now, but this version's schema may speak of <c>apiVersion</c>.</summary>
    public IReadOnlyList<FieldError> AsServed(JsonObject document, JsonObject? old, Func<IEnumerable<FieldError>> validate)
    {
        var stored = (New: document.ApiVersion, Old: old?.ApiVersion);
        document["apiVersion"] = apiVersion;
        old?["apiVersion"] = apiVersion;
        FieldError[] errors = [.. validate()];
        document["apiVersion"] = stored.New;
        old?["apiVersion"] = stored.Old;
        return errors;
    }
}
