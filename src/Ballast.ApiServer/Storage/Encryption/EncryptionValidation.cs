using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using static Ballast.ApiServer.Storage.Encryption.EncryptionConfiguration;

namespace Ballast.ApiServer.Storage.Encryption;

/// <summary>Validates an <see cref="EncryptionConfiguration"/>.</summary>
internal sealed class EncryptionValidation
{
    private readonly List<FieldError> _errors = [];
    private readonly HashSet<GroupResource> _earlier = [];
    private readonly HashSet<string> _plugins = [];
    private readonly Dictionary<(string Resource, string Provider, string Name), byte[]> _keys = [];

    public static IReadOnlyList<FieldError> Check(EncryptionConfiguration configuration)
    {
        var validation = new EncryptionValidation();
        validation.Each(configuration.Resources, FieldPath.Of("resources"), validation.CheckRule);
        return validation._errors;
    }

    private void CheckRule(Rule rule, FieldPath path)
    {
        Each(rule.Resources, path.Child("resources"), CheckResource);
        Each(rule.Providers, path.Child("providers"), (provider, at) => CheckProvider(rule, provider, at));
    }

    private void CheckResource(string name, FieldPath path)
    {
        var resource = ParseResource(name);
        var problem = resource switch
        {
            _ when name.Any(char.IsUpper) => "resource name should not contain capital letters",
            _ when name == "*" => "use '*.' to encrypt all the resources from core API group or *.* to encrypt all resources",
            ("*", not "*") => "encrypting the same resource across groups is not supported",
            ("events.k8s.io", _) =>
                "'*.events.k8s.io' objects are stored using the 'events' API group in etcd. Use 'events' instead in the config file",
            ("extensions", _) => "'extensions' group has been removed and cannot be used for encryption",
            _ when _earlier.Contains(new("*", "*")) || _earlier.Contains(resource with { Resource = "*" }) =>
                "resource is masked by an earlier rule with a wildcard",
            _ => null,
        };
        if (problem is not null)
            _errors.Add(FieldError.Invalid(path, name, problem));
        _earlier.Add(resource);
    }

    private void CheckProvider(Rule rule, Provider provider, FieldPath path)
    {
        object?[] choices = [provider.Aesgcm, provider.Aescbc, provider.Secretbox, provider.Kms, provider.Identity];
        if (choices.Count(choice => choice is not null) is not 1 and var count)
            _errors.Add(
                FieldError.Invalid(
                    path,
                    count == 0
                        ? "provider does not contain any of the expected providers: KMS, AESGCM, AESCBC, Secretbox, Identity"
                        : "more than one provider specified in a single element, should split into different list elements"
                )
            );
        CheckKeys(rule, "aesgcm", provider.Aesgcm, path, 16, 24, 32);
        CheckKeys(rule, "aescbc", provider.Aescbc, path, 16, 24, 32);
        CheckKeys(rule, "secretbox", provider.Secretbox, path, 32);
        if (provider.Kms is { } plugin)
            CheckPlugin(plugin, path.Child("kms"));
    }

    private void CheckKeys(Rule rule, string provider, KeyList? list, FieldPath path, params int[] sizes)
    {
        if (list is not null)
            Each(list.Keys ?? [], path.Child(provider).Child("keys"), CheckKey);

        void CheckKey(Key key, FieldPath at)
        {
            CheckName(key.Name, at.Child("name"), "key");
            // A value names its key, so two keys with one name could not be told apart.
            if (
                rule
                    .Resources.Select(r => (r, provider, key.Name))
                    .Any(id => !_keys.TryAdd(id, key.Secret) && !_keys[id].SequenceEqual(key.Secret))
            )
                _errors.Add(FieldError.Duplicate(at.Child("name"), key.Name));
            if (!sizes.Contains(key.Secret.Length))
                _errors.Add(
                    FieldError.Invalid(
                        at.Child("secret"),
                        "REDACTED",
                        $"secret is not of the expected length, got {key.Secret.Length}, expected one of [{string.Join(' ', sizes)}]"
                    )
                );
        }
    }

    private void CheckPlugin(Plugin plugin, FieldPath path)
    {
        if (plugin.ApiVersion != "v2")
            _errors.Add(FieldError.NotSupported(path.Child("apiVersion"), plugin.ApiVersion, "v2"));
        CheckName(plugin.Name, path.Child("name"), "provider");
        if (!_plugins.Add(plugin.Name))
            _errors.Add(
                FieldError.Invalid(path.Child("name"), plugin.Name, $"duplicate KMS provider name {plugin.Name}, names must be unique")
            );
        if (KmsConnection.SocketOf(plugin.Endpoint) is null)
            _errors.Add(FieldError.Invalid(path.Child("endpoint"), plugin.Endpoint, "must be a socket like unix:///run/kms.sock"));
        if (plugin.Timeout <= TimeSpan.Zero)
            _errors.Add(FieldError.Invalid(path.Child("timeout"), "timeout should be a positive value"));
        if (plugin.Cachesize is not null)
            _errors.Add(FieldError.Invalid(path.Child("cachesize"), plugin.Cachesize, "cachesize is not supported in v2"));
    }

    private void CheckName(string name, FieldPath path, string owner)
    {
        if (name.Length == 0)
            _errors.Add(FieldError.Required(path, $"name is a mandatory field for a {owner}"));
    }

    private void Each<T>(T[] items, FieldPath path, Action<T, FieldPath> check)
    {
        if (items.Length == 0)
            _errors.Add(FieldError.Required(path, $"at least one {path} is required"));
        for (var i = 0; i < items.Length; i++)
            check(items[i], path.Index(i));
    }
}
