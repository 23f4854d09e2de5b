using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiServer.Storage.Encryption;

/// <summary>Which providers each resource has. Immutable.</summary>
/// <param name="providers">In order, by resource. The resource, or both resource and group, may be <c>*</c>.</param>
internal sealed class EncryptionRules(IReadOnlyList<(GroupResource Resource, IEncryptionProvider Provider)> providers)
{
    private readonly Dictionary<GroupResource, ProviderChain> _chains = providers
        .GroupBy(p => p.Resource, p => p.Provider)
        .ToDictionary(g => g.Key, g => new ProviderChain([.. g]));

    public static EncryptionRules None { get; } = new([]);

    public IReadOnlyList<KmsProvider> Plugins { get; } = [.. providers.Select(p => p.Provider).OfType<KmsProvider>().Distinct()];

    /// <summary>The most specific rule wins.</summary>
    public ProviderChain For(GroupResource resource) =>
        _chains.GetValueOrDefault(resource)
        ?? _chains.GetValueOrDefault(resource with { Resource = "*" })
        ?? _chains.GetValueOrDefault(new("*", "*"), ProviderChain.Plain);
}
