using System.Collections.Immutable;
using System.Text.Json;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Runtimes;

namespace Ballast.Kubelet.Pulls;

/// <summary>A pull whose outcome is not on record. It may have brought a private image.</summary>
/// <param name="Before">The id of the image that had this name then; null for none.</param>
internal sealed record PullIntent(Guid Id, string Reference, string? Before, DateTimeOffset Begun);

/// <summary>What the kubelet knows of its pulls.</summary>
/// <param name="Pulled">By an image's id, who has proven that they may use it; the oldest first.</param>
/// <param name="IsIncomplete">Earlier records were lost, so any image may have been pulled.</param>
internal sealed record PullHistory(ImmutableDictionary<string, string[]> Pulled, ImmutableList<PullIntent> Intents, bool IsIncomplete);

/// <summary>Keeps the <see cref="PullHistory"/> in a file. A change is on the disk before it counts. Safe for concurrent use.</summary>
internal sealed class PullRecords
{
    private static readonly JsonCodec Json = new(
        new(JsonSerializerDefaults.Web) { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true }
    );

    private readonly string _path;
    private readonly Lock _lock = new(); // Held while the history changes.
    private volatile PullHistory _history;

    public PullRecords(string path, ILogger logger)
    {
        _path = path;
        _history = new(ImmutableDictionary<string, string[]>.Empty, [], IsIncomplete: false);
        try
        {
            if (File.Exists(path))
                _history = Json.Deserialize<PullHistory>(File.ReadAllBytes(path)) ?? throw new JsonException("it is null");
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            logger.LogError("The record of pulls is lost, so every image is verified at its registry {File}: {Error}", path, e.Message);
            _history = _history with { IsIncomplete = true };
        }
    }

    public PullHistory History => _history;

    /// <exception cref="RuntimeException">It cannot be written.</exception>
    public void Change(Func<PullHistory, PullHistory> change)
    {
        lock (_lock)
        {
            var changed = change(_history);
            if (changed == _history)
                return;
            try
            {
                AtomicFile.Write(_path, Json.Serialize(changed), AtomicFile.Secret);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new RuntimeException($"cannot record the pull: {e.Message}", e);
            }
            _history = changed;
        }
    }
}
