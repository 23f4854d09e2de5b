using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.Configuration;

namespace Ballast.ApiServer.Configuration;

/// <summary>A kind of configuration document, read strictly: unknown, repeated and mistyped fields are refused by their path.</summary>
/// <typeparam name="T">A record with a settable property for every field except <c>apiVersion</c> and <c>kind</c>.</typeparam>
internal sealed class ConfigurationKind<T>(string kind, params string[] apiVersions)
    where T : class
{
    /// <summary>Checks a document whose fields are all known and of the right type.</summary>
    public Func<JsonObject, IEnumerable<FieldError>> Validate { get; init; } = _ => [];

    /// <summary>Reads YAML or JSON.</summary>
    /// <exception cref="FormatException">Names every field that is wrong.</exception>
    public T Parse(string text)
    {
        var body = ParseYaml(text);
        if (body.Value is not JsonObject document || !IsOfThisKind(document))
            throw new FormatException(
                $"expected a document with {(apiVersions is [var first, ..] ? $"apiVersion: {first} and kind: {kind}" : kind)}"
            );
        document.Remove("apiVersion");
        document.Remove("kind");

        List<string> problems = [.. body.Duplicates];
        var read = TypedDocument.Read<T>(document, "", problems);
        if (read is not null)
            problems.AddRange(Validate(document).Select(error => error.ToString()));
        return problems.Count == 0 ? read! : throw new FormatException(string.Join("; ", problems));
    }

    // The oldest formats have neither a version nor a kind. They are known by their only field.
    private bool IsOfThisKind(JsonObject document) =>
        apiVersions.Length == 0 ? document[kind] is not null : document.Kind == kind && apiVersions.Contains(document.ApiVersion);

    private static YamlBody ParseYaml(string text)
    {
        try
        {
            return YamlBody.Parse(text);
        }
        catch (StatusException notYaml)
        {
            throw new FormatException(notYaml.Message, notYaml);
        }
    }
}
