using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.ApiMachinery.Objects;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Backups;

/// <summary>An API server that lacks a key of a snapshot never becomes ready with it. This finds that out beforehand.</summary>
public static class SnapshotKeys
{
    /// <param name="used">The names of the keys that the snapshot's objects are encrypted with.</param>
    /// <param name="configuration">The path of the API server's EncryptionConfiguration; null if it has none.</param>
    /// <exception cref="ClusterException">A key is missing.</exception>
    public static void Require(IReadOnlyCollection<string> used, string? configuration)
    {
        if (FirstMissing(used, configuration) is not { } missing)
            return;
        throw new ClusterException(
            $"the snapshot has objects that are encrypted with the key \"{missing}\", "
                + (configuration is null ? "and there is no encryption configuration here" : $"which {configuration} does not have")
        )
        {
            Hint = "the backup's PKI has that key: add it to the encryption configuration of every control plane; nothing was touched",
        };
    }

    /// <summary>All that <see cref="Require"/> reads of a configuration: the keys themselves must not reach a host of etcd.</summary>
    public static string WithoutSecrets(string configuration) =>
        new JsonObject
        {
            ["keys"] = new JsonArray([.. NamesIn(Read(configuration)).Select(name => new JsonObject { ["name"] = name })]),
        }.ToJsonString();

    internal static string? FirstMissing(IReadOnlyCollection<string> used, string? configuration) =>
        used.Count == 0 ? null : used.Except(NamesIn(Read(configuration))).FirstOrDefault();

    private static JsonNode? Read(string? configuration)
    {
        if (configuration is null)
            return null;
        var file = ConfigurationFile.Read(configuration);
        var document = file.Document().AllowUnknownFields();
        file.Check(problems => new ClusterException(problems));
        return document.Value;
    }

    // Only keys and plugins have a name in that file.
    private static IEnumerable<string> NamesIn(JsonNode? node) =>
        node switch
        {
            JsonObject named when named.StringAt("name") is { } name => [name.Split(':')[0]],
            JsonObject map => map.SelectMany(entry => NamesIn(entry.Value)),
            JsonArray list => list.SelectMany(NamesIn),
            _ => [],
        };
}
