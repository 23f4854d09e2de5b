using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Configuration;
using Ballast.ComponentBase.Configuration;

namespace Ballast.ApiServer.Storage.Encryption;

/// <summary>The file named by <c>--encryption-provider-config</c>.</summary>
internal sealed record EncryptionConfiguration
{
    private static readonly ConfigurationKind<EncryptionConfiguration> Kind = new("EncryptionConfiguration", "apiserver.config.k8s.io/v1")
    {
        ValidateRead = EncryptionValidation.Check,
    };

    public Rule[] Resources { get; init; } = [];

    /// <exception cref="FormatException">Names every field that is wrong, and never a key.</exception>
    public static EncryptionConfiguration Read(ConfigurationField document) => Kind.Read(document);

    /// <summary>Reads <c>secrets</c>, <c>deployments.apps</c>, <c>*.apps</c>, <c>*.</c> (the core group) or <c>*.*</c>.</summary>
    public static GroupResource ParseResource(string name) =>
        name.Split('.', 2) is [var resource, var group] ? new(group, resource) : new("", name);

    public EncryptionRules ToRules(Func<Plugin, KmsProvider> connect) =>
        new([
            .. from rule in Resources
            from provider in rule.Providers.SelectMany(p => Create(p, connect))
            from name in rule.Resources
            select (ParseResource(name), provider),
        ]);

    private static IEnumerable<IEncryptionProvider> Create(Provider provider, Func<Plugin, KmsProvider> connect) =>
        provider switch
        {
            { Aesgcm.Keys: { } keys } => keys.Select(k => new LocalKeyProvider("aesgcm", k.Name, new AesGcmCipher(k.Secret))
            {
                Hash = HashOf(k),
            }),
            { Aescbc.Keys: { } keys } => keys.Select(k => new LocalKeyProvider("aescbc", k.Name, new AesCbcCipher(k.Secret))
            {
                Hash = HashOf(k),
            }),
            { Secretbox.Keys: { } keys } => keys.Select(k => new LocalKeyProvider("secretbox", k.Name, new SecretboxCipher(k.Secret))
            {
                Hash = HashOf(k),
            }),
            { Kms: { } plugin } => new IEncryptionProvider[] { connect(plugin) },
            _ => [new IdentityProvider()],
        };

    private static string HashOf(Key key) => Convert.ToHexStringLower(SHA256.HashData(key.Secret));

    internal sealed record Rule
    {
        public string[] Resources { get; init; } = [];

        public Provider[] Providers { get; init; } = [];
    }

    internal sealed record Provider(KeyList? Aesgcm, KeyList? Aescbc, KeyList? Secretbox, Plugin? Kms, JsonObject? Identity);

    internal sealed record KeyList(Key[]? Keys);

    internal sealed record Key(string Name = "")
    {
        public byte[] Secret { get; init; } = [];
    }

    internal sealed record Plugin(string ApiVersion = "v1", string Name = "", string Endpoint = "", int? Cachesize = null)
    {
        public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(3);
    }
}
