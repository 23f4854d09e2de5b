namespace Ballast.Backups.Proofs;

/// <summary>Chooses the objects that a proof reads back through its API server.</summary>
internal static class ProofSample
{
    /// <summary>The random sample size per resource.</summary>
    private const int ObjectsOfEach = 3;

    private const int MostObjects = 200;

    /// <summary>Kept by the API server for itself, and served by none of its paths.</summary>
    private static readonly string[] Internal = ["ranges/", "masterleases/", "peerserverleases/", "ballast/"];

    /// <summary>Up to three keys of each resource, so that rare ones are covered too, but no more than 200 in all.</summary>
    /// <remarks>
    /// Every resource gets its first key before any gets a second. With more than 200 resources, chance decides which are left out. In
    /// etcd's order it would always be the last ones, such as <c>secrets</c> and <c>statefulsets</c>.
    /// </remarks>
    public static List<string> Draw(IEnumerable<string> keys, string registry, Random random)
    {
        var drawn = keys.Where(key => IsObject(key, registry))
            .GroupBy(key => ResourceOf(key, registry))
            .Select(resource => random.GetItems(resource.ToArray(), ObjectsOfEach).Distinct().ToList())
            .ToArray();
        random.Shuffle(drawn);

        List<string> sample = [];
        for (var round = 0; round < ObjectsOfEach; round++)
            sample.AddRange(drawn.Where(resource => round < resource.Count).Select(resource => resource[round]));
        return [.. sample.Take(MostObjects)];
    }

    private static bool IsObject(string key, string registry) =>
        key.StartsWith(registry, StringComparison.Ordinal)
        && !Internal.Any(own => key.StartsWith(registry + own, StringComparison.Ordinal));

    /// <summary>
    /// <c>/registry/pods/default/web</c> → <c>pods</c>; <c>/registry/services/specs/default/web</c> → <c>services/specs</c>.
    /// </summary>
    private static string ResourceOf(string key, string registry)
    {
        var parts = key[registry.Length..].Split('/');
        return parts.Length > 2 && (parts[0].Contains('.', StringComparison.Ordinal) || parts[0] == "services")
            ? $"{parts[0]}/{parts[1]}"
            : parts[0];
    }
}
