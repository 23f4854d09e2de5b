using System.Text.Json;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Files;

/// <summary>A record that is kept in a file of its own, which only its owner may read.</summary>
internal static class JsonFile
{
    private static readonly JsonCodec Json = new(
        new(JsonSerializerDefaults.Web)
        {
            WriteIndented = true,
            RespectNullableAnnotations = true,
            RespectRequiredConstructorParameters = true,
        }
    );

    /// <summary>Null if there is no such file.</summary>
    /// <exception cref="ClusterException">It is damaged.</exception>
    public static T? Find<T>(string path)
        where T : class
    {
        try
        {
            return File.Exists(path) ? Json.Deserialize<T>(File.ReadAllText(path)) : null;
        }
        catch (JsonException damaged)
        {
            throw new ClusterException($"{path} is damaged: {damaged.Message}");
        }
    }

    /// <summary>Writes nothing if the file says the same.</summary>
    public static void Keep<T>(string path, T value)
    {
        var text = Json.Serialize(value) + "\n";
        if (!File.Exists(path) || File.ReadAllText(path) != text)
            AtomicFile.Write(path, text, AtomicFile.Secret);
    }
}
