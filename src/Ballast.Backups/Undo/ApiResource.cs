using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.Backups.History;
using Ballast.Client;
using Ballast.Client.Discovery;
using k8s.Models;

namespace Ballast.Backups.Undo;

/// <summary>A resource whose objects are in etcd, in the version that they are read and written in.</summary>
internal sealed class ApiResource(GroupVersion version, V1APIResource served, bool hasStatus)
{
    /// <summary>They tell what is so now. An old one would be a lie that controllers act on.</summary>
    private static readonly string[] Observations =
    [
        "Event",
        "Event.events.k8s.io",
        "Node",
        "Lease.coordination.k8s.io",
        "LeaseCandidate.coordination.k8s.io",
        "IPAddress.networking.k8s.io",
        "CSINode.storage.k8s.io",
        "CSIStorageCapacity.storage.k8s.io",
        "VolumeAttachment.storage.k8s.io",
        "ResourceSlice.resource.k8s.io",
        "CertificateSigningRequest.certificates.k8s.io",
        "PodCertificateRequest.certificates.k8s.io",
        "StorageVersion.internal.apiserver.k8s.io",
    ];

    /// <summary><c>Deployment.apps</c>.</summary>
    public string Kind { get; } = KindOf(version.Group, served.Kind);

    /// <summary><c>widgets.example.com</c>, which is also the name of its definition.</summary>
    public string Name => $"{served.Name}.{version.Group}";

    public string Plural => served.Name;

    public bool IsNamespaced => served.Namespaced;

    public bool HasStatus => hasStatus;

    public bool IsRestorable => !Observations.Contains(Kind);

    public static string KindOf(string group, string kind) => group.Length == 0 ? kind : $"{kind}.{group}";

    /// <summary>The core group first. A custom resource is in its storage version, which needs no conversion webhook.</summary>
    public static async Task<List<ApiResource>> DiscoverAsync(ApiClient api, CancellationToken cancel)
    {
        var extensions = (await api.Resources<V1APIService>().ListAsync(ListScope.All, cancel)).Items.Where(s =>
            s.Spec.Service is not null
        );
        var discovery = new ResourceDiscovery(api);
        var versions = (await discovery.VersionsAsync(cancel)).Except(
            extensions.Select(extension => new GroupVersion(extension.Spec.Group, extension.Spec.Version))
        );
        var definitions = await api.MetadataOf(new("apiextensions.k8s.io", "v1", "customresourcedefinitions"))
            .ListDocumentsAsync(null, cancel);
        var stored = definitions.ToDictionary(
            d => d.Name,
            d => $"{d["spec"]!["versions"]!.AsArray().First(v => (bool?)v!["storage"] == true)!["name"]}"
        );

        List<(ApiResource Resource, string Version)> found = [];
        foreach (var version in versions)
        {
            foreach (var served in (await discovery.ResourcesOfAsync(version, cancel)).Where(resource => resource.Can("list", "delete")))
                found.Add((new(version, served.Description, served.Subresources.Contains("status")), version.Version));
        }
        return
        [
            .. found
                .GroupBy(f => f.Resource.Kind)
                .Select(same => same.MinBy(f => stored.GetValueOrDefault(f.Resource.Name) != f.Version).Resource),
        ];
    }

    public bool IsCalled(ObjectName name) =>
        (name.Group ?? version.Group) == version.Group
        && (served.ShortNames ?? [])
            .Concat([served.Name, served.SingularName, served.Kind])
            .Contains(name.Type, StringComparer.OrdinalIgnoreCase);

    /// <summary>As for <c>all</c>.</summary>
    public bool IsIn(ObjectName category) => category.Group is null && served.Categories?.Contains(category.Type) == true;

    public ResourceClient<PartialObjectMetadata> On(ApiClient api) => api.MetadataOf(new(version.Group, version.Version, served.Name));

    /// <summary>The items of a list need not say what they are.</summary>
    public ApiObject Of(JsonObject document)
    {
        (document["apiVersion"], document["kind"]) = ($"{version}", served.Kind);
        return new(this, document);
    }
}
