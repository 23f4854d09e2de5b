using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Groups.ApiExtensions;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Tests.Attacks;

/// <summary>A CRD's patterns are written for Go. Read as .NET's, they let wrong values in and keep right ones out.</summary>
public sealed class PatternDialectTests
{
    [Theory]
    [InlineData("^[a-z]+$", "name\n", false)]
    [InlineData(@"^\d+$", "\u0663", false)]
    [InlineData(@"^[[:alnum:]\_]+$", "a_1", true)]
    [InlineData("^(?P<major>[0-9]+)$", "1", true)]
    [InlineData("^(?i)(Debug|Info)?$", "info", true)]
    [InlineData("^.{1,1000}$", "long", true)]
    public void A_pattern_means_what_it_means_upstream(string pattern, string value, bool isValid)
    {
        var schema = new JsonObject { ["type"] = "string", ["pattern"] = pattern };
        Assert.Empty(Field.Collect(schema, SchemaKeywords.Check));
        Assert.Equal(isValid, SchemaValidator.Validate(JsonValue.Create(value), SchemaReader.Read(schema), FieldPath.Root).Count == 0);
    }
}
