using System.Text.Json;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Linux;

namespace Ballast.Kubelet;

/// <summary>What the kubelet must still know after a restart, as JSON. A file is replaced whole, or not at all.</summary>
internal static class CheckpointFile
{
    private static readonly JsonCodec Strict = new(
        new() { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true }
    );

    public static void Write<T>(string path, T content, JsonCodec? codec = null)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        AtomicFile.Write(path, (codec ?? JsonCodec.Default).Serialize(content), AtomicFile.Secret);
    }

    /// <summary>Null if there is no such file. A damaged one is logged and passed over: static pods must still run.</summary>
    /// <param name="use">Throws <see cref="InvalidDataException"/> or <see cref="FormatException"/> if the content makes no sense.</param>
    public static TResult? Read<T, TResult>(string path, Func<T, TResult> use, ILogger logger, JsonCodec? codec = null)
        where TResult : class
    {
        try
        {
            return File.Exists(path) ? use(Parse<T>(File.ReadAllText(path), codec)) : null;
        }
        catch (Exception e) when (e is JsonException or IOException or InvalidDataException or FormatException)
        {
            logger.LogError(
                "Ignoring the damaged checkpoint {File}; drain the node, or pods may share what is theirs: {Error}",
                path,
                e.Message
            );
            return null;
        }
    }

    public static T Parse<T>(string json, JsonCodec? codec = null) =>
        (codec ?? Strict).Deserialize<T>(json) ?? throw new JsonException("it is null");
}
