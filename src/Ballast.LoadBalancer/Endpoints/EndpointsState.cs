using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Linux;
using Ballast.LoadBalancer.Backends;
using Microsoft.Extensions.Logging;

namespace Ballast.LoadBalancer.Endpoints;

/// <summary>
/// Remembers the cluster's server list over a restart, so that a balancer whose command line names servers long gone still finds
/// the cluster. The file is <c>{"backends":["10.0.0.1:6443"]}</c> and is replaced as a whole.
/// </summary>
internal sealed class EndpointsState(string path, ILogger<EndpointsState> log)
{
    /// <summary>What was remembered; empty when there is no file or it cannot be read.</summary>
    public IReadOnlyList<BackendAddress> Load()
    {
        if (path.Length == 0 || !File.Exists(path))
            return [];
        try
        {
            using var document = JsonDocument.Parse(File.ReadAllBytes(path));
            return
            [
                .. document
                    .RootElement.GetProperty("backends")
                    .EnumerateArray()
                    .Select(e => BackendAddress.TryParse(e.GetString(), out var address) ? address : default)
                    .Where(a => a != default)
                    .Distinct(),
            ];
        }
        catch (Exception e)
            when (e is JsonException or KeyNotFoundException or InvalidOperationException or IOException or UnauthorizedAccessException)
        {
            log.LogWarning("Ignoring {Path}: {Error}", path, e.Message);
            return [];
        }
    }

    public void Save(IEnumerable<BackendAddress> backends)
    {
        if (path.Length == 0)
            return;
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
            var state = new JsonObject { ["backends"] = backends.Select(b => b.ToString()).Order(StringComparer.Ordinal).ToJsonArray() };
            AtomicFile.Write(Path.GetFullPath(path), JsonCodec.Default.Serialize(state), AtomicFile.Public);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The list in memory is what matters now; the file is for the next start.
            log.LogWarning("Could not write {Path}: {Error}", path, e.Message);
        }
    }
}
