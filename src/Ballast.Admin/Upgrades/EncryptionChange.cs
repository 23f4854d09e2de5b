using Ballast.Admin.Manifests;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Upgrades;

/// <summary>Compares EncryptionConfigurations. A stored value is found by its resource, its provider and the name of its key.</summary>
internal static class EncryptionChange
{
    public const string Flag = "encryption-provider-config";

    private const string Identity = "identity";

    /// <summary>Whether an API server with one file can read what a server with another encrypts.</summary>
    /// <param name="reader">Null for none.</param>
    /// <param name="writer">Null for none.</param>
    public static bool CanRead(string? reader, string? writer)
    {
        // It may still be copied, and without it the server does not start.
        if (reader is not null && !File.Exists(reader))
            return true;
        var readers = RulesIn(reader);
        return RulesIn(writer)
            .Where(rule => rule.Keys is [not Identity, ..])
            .All(rule => readers.Find(other => Covers(other.Resource, rule.Resource))?.Keys.Contains(rule.Keys[0]) == true);
    }

    /// <summary>The manifest that an API server can go back to, without losing what it has encrypted since.</summary>
    public static string WayBack(string former, string present)
    {
        var old = ManifestDifference.Parse(former);
        var running = ManifestDifference.Parse(present);
        var file = ManifestDifference.FlagOf(running, Flag);
        if (CanRead(ManifestDifference.FlagOf(old, Flag), file))
            return former;
        var container = old.Spec.Containers[0];
        container.Command =
        [
            .. container.Command.Where(word => !word.StartsWith($"--{Flag}=", StringComparison.Ordinal)),
            $"--{Flag}={file}",
        ];
        return ManifestDifference.Fields(old, running).Any() ? ApiYaml.Serialize(old) : present;
    }

    /// <param name="pattern"><c>secrets</c>, <c>*.apps</c>, <c>*.</c> for the core group, or <c>*.*</c>.</param>
    private static bool Covers(string pattern, string resource) =>
        pattern == resource || pattern == "*.*" || pattern == $"*.{(resource.Split('.', 2) is [_, var group] ? group : "")}";

    private static List<Rule> RulesIn(string? file) =>
        [
            .. from rule in File.Exists(file) ? ConfigurationFile.Read(file).Document()["resources"].Items() : []
            from resource in rule["resources"].Items()
            select new Rule(resource.Text() ?? "", [.. rule["providers"].Items().SelectMany(KeysOf)]),
        ];

    private static IEnumerable<string> KeysOf(ConfigurationField provider)
    {
        foreach (var (kind, settings) in provider.Entries())
        {
            if (kind == Identity)
                yield return Identity;
            else if (kind == "kms")
                yield return $"kms:{settings["name"].Text()}";
            foreach (var key in settings["keys"].Items())
                yield return $"{kind}:{key["name"].Text()}:{key["secret"].Text()}";
        }
    }

    /// <param name="Keys">The first encrypts.</param>
    private sealed record Rule(string Resource, List<string> Keys);
}
