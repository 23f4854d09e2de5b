using System.Text.Json.Nodes;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Rotations.Keys;

/// <summary>
/// The providers of Secrets in a control plane's EncryptionConfiguration. No key is ever taken out: backups and the change log have values
/// of each, which a restore, a proof and <c>undo</c> must read.
/// </summary>
internal sealed class EncryptionFile
{
    private readonly string _path;
    private readonly JsonNode _document;
    private readonly JsonArray _providers;

    /// <exception cref="ClusterException">The file is damaged, or a new key would change more than the key of Secrets.</exception>
    public EncryptionFile(HostPaths host)
    {
        var existing = ClusterEtcd.EncryptionConfigOf(host);
        _path = existing ?? host.Pki(EncryptionKeys.FileName);
        var file = existing is null ? ConfigurationFile.Parse(Plain, _path) : ConfigurationFile.Read(_path);
        var document = file.Document().AllowUnknownFields();
        file.Check(problems => new ClusterException(problems));
        _document = document.Value?.DeepClone() as JsonObject ?? [];
        var rules = (_document["resources"] as JsonArray ?? []).OfType<JsonObject>();
        _providers = rules.FirstOrDefault(rule => rule["resources"] is JsonArray and [var only] && $"{only}" == "secrets")?["providers"]
            is JsonArray
                and [JsonObject { Count: 1 }, ..] providers
            ? providers
            : throw Unsupported("has no entry for secrets alone");
        if (Writer == "kms")
            throw Unsupported("leaves the key to a KMS plugin");
    }

    private static string Plain =>
        """
            apiVersion: apiserver.config.k8s.io/v1
            kind: EncryptionConfiguration
            resources:
              - resources: [secrets]
                providers:
                  - identity: {}
            """;

    private string Writer => _providers[0]!.AsObject().First().Key;

    /// <summary>Also with a file that a rotation would refuse.</summary>
    public static bool EncryptsSecrets(HostPaths host) =>
        ClusterEtcd.EncryptionConfigOf(host) is { } path
        && ConfigurationFile
            .Read(path)
            .Document()["resources"]
            .Items()
            .Where(rule => rule["resources"].Items().Any(name => name.Text() is "secrets" or "*." or "*.*"))
            .SelectMany(rule => rule["providers"].Items())
            .Take(1)
            .Any(provider => provider.Entries().Any(kind => kind.Key != "identity"));

    /// <summary>Adds a key with the cipher in use, unless it is there.</summary>
    /// <param name="writes">Whether it goes first, and so encrypts.</param>
    public void Save(string name, string secret, bool writes)
    {
        var provider = _providers.OfType<JsonObject>().FirstOrDefault(Has);
        if (provider is null)
        {
            var keys = new JsonArray(new JsonObject { ["name"] = name, ["secret"] = secret });
            _providers.Insert(1, provider = new() { [Writer == "identity" ? "secretbox" : Writer] = new JsonObject { ["keys"] = keys } });
        }
        if (writes)
        {
            _providers.Remove(provider);
            _providers.Insert(0, provider);
        }
        AtomicFile.Write(_path, YamlWriter.Write(_document), AtomicFile.Secret);

        bool Has(JsonObject candidate) =>
            candidate.Any(kind =>
                (kind.Value as JsonObject)?["keys"] is JsonArray and [JsonObject first, ..] && first.StringAt("name") == name
            );
    }

    private ClusterException Unsupported(string why) =>
        new($"{_path} {why}, so Ballast cannot replace the key of Secrets", 2)
        {
            Hint = "docs/production/encryption.md has the steps for such a file",
        };
}
