using System.Text.Json.Nodes;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>What the files hold that a cluster file names for passwords, keys and secret URLs. An error in a log may quote them.</summary>
public static class ClusterFileSecrets
{
    public static IEnumerable<string> In(ConfigurationFile file, string folder, Action<string> warn) =>
        from field in file.Documents.Where(document => document.Value is JsonObject own && !own.ContainsKey("kind")).SelectMany(SecretFiles)
        from line in LinesOf(field.LocalPath(folder), warn)
        select line.Split('=', 2) is [var name, var value] && name.Contains("aws_", StringComparison.OrdinalIgnoreCase)
            ? value.Trim(' ', '"', '\'')
            : line;

    private static IEnumerable<ConfigurationField> SecretFiles(ConfigurationField field) =>
        field.Value switch
        {
            JsonObject => field
                .Entries()
                .SelectMany(entry =>
                    entry.Key switch
                    {
                        "passwordFile" or "keyFile" or "s3CredentialsFile" or "webhookFile" or "heartbeatFile" => [entry.Value],
                        "values" or "labels" => [],
                        _ => SecretFiles(entry.Value),
                    }
                ),
            JsonArray => field.Items().SelectMany(SecretFiles),
            _ => [],
        };

    private static string[] LinesOf(string? path, Action<string> warn)
    {
        try
        {
            return path is null ? [] : File.ReadAllText(path).Split('\n', StringSplitOptions.TrimEntries);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            warn($"{path} cannot be read, so the logs are not searched for its content");
            return [];
        }
    }
}
