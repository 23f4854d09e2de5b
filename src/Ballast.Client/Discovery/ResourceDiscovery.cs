using System.Collections.Concurrent;
using Ballast.ApiMachinery.Objects;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Client.Discovery;

/// <summary>Asks the API which resources it serves, custom ones included. Only the search for a kind is remembered. Thread-safe.</summary>
public sealed class ResourceDiscovery(ApiClient client, TimeProvider? time = null)
{
    /// <summary>Upstream's period. A definition may stop serving a version at any time.</summary>
    public static readonly TimeSpan RemembersFor = TimeSpan.FromSeconds(30);

    private static readonly GroupVersion Core = new("", "v1");

    private readonly ConcurrentDictionary<GroupVersionKind, DiscoveredResource?> _kinds = [];
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private long _forgotten;

    /// <summary>Also remembers that a kind is not served. Not for a controller, which has to notice a new definition.</summary>
    public bool RemembersMisses { get; init; }

    /// <summary>Escaped: a reference's parts are its author's input, down to the version.</summary>
    public static string PathOf(GroupVersion version) =>
        (version.Group.Length == 0 ? "api/" : $"apis/{Uri.EscapeDataString(version.Group)}/") + Uri.EscapeDataString(version.Version);

    /// <summary>Every resource, in its preferred version.</summary>
    /// <exception cref="HttpOperationException">The list of groups itself could not be fetched.</exception>
    public async Task<Discovered> DiscoverAsync(CancellationToken cancel)
    {
        var versions = await VersionsAsync(cancel);
        var answers = await Task.WhenAll(versions.Select(version => TryResourcesOfAsync(version, cancel)));
        var failures = new Dictionary<string, string>();
        var found = new Dictionary<GroupResource, DiscoveredResource>();
        foreach (var (version, (resources, failure)) in versions.Zip(answers))
        {
            if (failure is not null)
                failures[version.ToString()] = failure;
            foreach (var resource in resources)
                found.TryAdd(resource.Resource.GroupResource, resource);
        }
        return new([.. found.Values], failures);
    }

    /// <summary>The core group comes first, and in each group the preferred version.</summary>
    public async Task<IReadOnlyList<GroupVersion>> VersionsAsync(CancellationToken cancel) =>
        [
            Core,
            .. from served in (await client.GetAsync<V1APIGroupList>("apis", cancel)).Groups
            from version in served.Versions.OrderByDescending(v => v.GroupVersion == served.PreferredVersion?.GroupVersion)
            select GroupVersion.Parse(version.GroupVersion),
        ];

    /// <summary>Empty if the version is not served, as when its last custom resource has just gone.</summary>
    public async Task<IReadOnlyList<DiscoveredResource>> ResourcesOfAsync(GroupVersion version, CancellationToken cancel)
    {
        if (version.Version.Length == 0)
            return []; // That path is the group's own document.
        var listed = (await client.FindAsync<V1APIResourceList>(PathOf(version), cancel))?.Resources ?? [];
        var subresources = listed.Select(r => r.Name.Split('/', 2)).Where(path => path.Length == 2).ToLookup(p => p[0], p => p[1]);
        return
        [
            .. from entry in listed
            where !entry.Name.Contains('/', StringComparison.Ordinal)
            select new DiscoveredResource(client.MetadataOf(version.WithResource(entry.Name)), entry, [.. subresources[entry.Name]]),
        ];
    }

    /// <summary>Null if the kind is not served in that version.</summary>
    public async Task<DiscoveredResource?> FindAsync(GroupVersionKind kind, CancellationToken cancel)
    {
        if (_time.GetElapsedTime(_forgotten) >= RemembersFor)
            Forget();
        if (_kinds.TryGetValue(kind, out var known))
            return known;
        var found = (await ResourcesOfAsync(kind.GroupVersion, cancel)).FirstOrDefault(resource => resource.Kind == kind.Kind);
        if (found is not null || RemembersMisses)
            _kinds[kind] = found;
        return found;
    }

    /// <summary>In any version; null if there is none.</summary>
    /// <param name="groupKind"><c>Deployment.apps</c>.</param>
    public Task<DiscoveredResource?> FindAsync(string groupKind, CancellationToken cancel) =>
        groupKind.Split('.', 2) is [var kind, var group] ? FindInGroupAsync(group, kind, cancel) : FindInGroupAsync("", groupKind, cancel);

    /// <summary>In the version that a reference names, or else in another of its group: references outlive their versions.</summary>
    public async Task<DiscoveredResource?> FindReferencedAsync(string? apiVersion, string kind, CancellationToken cancel)
    {
        var version = GroupVersion.Parse(apiVersion ?? "");
        if (version.Group.Length > 0 && await FindAsync(version.WithKind(kind), cancel) is { } found)
            return found;
        return await FindInGroupAsync(version.Group, kind, cancel);
    }

    public void Forget()
    {
        _forgotten = _time.GetTimestamp();
        _kinds.Clear();
    }

    private async Task<DiscoveredResource?> FindInGroupAsync(string group, string kind, CancellationToken cancel)
    {
        var versions = group.Length == 0 ? [Core] : await VersionsAsync(cancel);
        foreach (var version in versions.Where(version => version.Group == group))
        {
            if (await FindAsync(version.WithKind(kind), cancel) is { } found)
                return found;
        }
        return null;
    }

    private async Task<(IReadOnlyList<DiscoveredResource> Resources, string? Failure)> TryResourcesOfAsync(
        GroupVersion version,
        CancellationToken cancel
    )
    {
        try
        {
            return (await ResourcesOfAsync(version, cancel), null);
        }
        catch (Exception e) when (e.IsApiFailure)
        {
            return ([], e.ApiMessage);
        }
    }
}
