using Ballast.ApiMachinery.Yaml;

namespace Ballast.ApiMachinery.Serialization;

/// <summary>The API's models as YAML. The client package's own way needs reflection.</summary>
public static class ApiYaml
{
    /// <summary>Without a last line break, as the manifests on hosts have always been.</summary>
    public static string Serialize<T>(T item) => YamlWriter.Write(JsonCodec.Api.SerializeToNode(item)!).TrimEnd('\n');

    public static T Deserialize<T>(string yaml) => JsonCodec.Api.Deserialize<T>(YamlDocument.ParseAll(yaml).Single().Value)!;
}
