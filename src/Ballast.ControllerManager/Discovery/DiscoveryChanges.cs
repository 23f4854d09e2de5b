using Ballast.Client;
using Ballast.Client.Discovery;

namespace Ballast.ControllerManager.Discovery;

/// <summary>
/// For one who asks often. Discovery takes a request for each group version, so the entity tag of its aggregated form says first whether
/// anything has changed. Not safe for concurrent use.
/// </summary>
internal sealed class DiscoveryChanges(ApiClient client, TimeProvider time)
{
    /// <summary>The tag may lag behind an extension API server, or be that of another server.</summary>
    private static readonly TimeSpan AtLeastEvery = ResourceDiscovery.RemembersFor;

    private const string Aggregated = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json";

    private (string? Tag, long At) _last;

    /// <summary>Null if the API serves what the last call found.</summary>
    /// <inheritdoc cref="ResourceDiscovery.DiscoverAsync" path="/exception"/>
    public async Task<Discovered?> DiscoverAsync(CancellationToken cancel)
    {
        var tag = await client.GetEntityTagAsync("apis", Aggregated, _last.Tag, cancel);
        if (tag is not null && tag == _last.Tag && time.GetElapsedTime(_last.At) < AtLeastEvery)
            return null;
        var discovered = await new ResourceDiscovery(client).DiscoverAsync(cancel);
        _last = (discovered.Failures.Count == 0 ? tag : null, time.GetTimestamp());
        return discovered;
    }
}
