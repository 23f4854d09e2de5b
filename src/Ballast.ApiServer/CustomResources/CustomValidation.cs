using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.Groups.ApiExtensions.Rules;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.CustomResources;

/// <summary>What the objects of one version are validated by. It is read when the first is written. Thread-safe.</summary>
internal sealed class CustomValidation(CustomSchema schema)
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
}
