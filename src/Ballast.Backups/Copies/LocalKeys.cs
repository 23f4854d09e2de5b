using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Backups.Copies;

/// <summary>The part of an EncryptionConfiguration that needs no other process.</summary>
internal static class LocalKeys
{
    /// <returns>The text of a file.</returns>
    /// <exception cref="ClusterException">The file cannot be read.</exception>
    public static string Of(string path)
    {
        var file = ConfigurationFile.Read(path);
        var document = file.Document().AllowUnknownFields();
        file.Check(problems => new ClusterException(problems));
        var local = document.Value!.DeepClone();
        foreach (var providers in (local["resources"] as JsonArray ?? []).Select(entry => entry?["providers"]).OfType<JsonArray>())
        {
            if (providers.RemoveAll(provider => provider?["kms"] is not null) > 0 && providers.Count == 0)
                providers.Add((JsonNode)new JsonObject { ["identity"] = new JsonObject() });
        }
        return local.ToJsonString();
    }
}
