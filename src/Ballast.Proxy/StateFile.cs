using System.Text.Json;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Linux;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy;

/// <summary>What the next kube-proxy should know. It can do without, so a file that cannot be read or written is only logged.</summary>
internal sealed class StateFile<T>(string path, ILogger log)
    where T : class
{
    public T? Read()
    {
        try
        {
            return File.Exists(path) ? JsonCodec.Api.Deserialize<T>(File.ReadAllText(path))! : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JsonException)
        {
            log.LogWarning("Ignoring {Path}: {Message}", path, failure.Message);
            return null;
        }
    }

    public async Task WriteAsync(T state, CancellationToken cancel)
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            await Task.Run(() => AtomicFile.Write(path, JsonCodec.Api.Serialize(state), AtomicFile.Public, syncs: false), cancel);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.LogWarning("Cannot write {Path}: {Message}", path, failure.Message);
        }
    }
}
