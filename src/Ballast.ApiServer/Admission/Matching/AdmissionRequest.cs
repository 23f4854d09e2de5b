using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Matching;

/// <summary>A request as webhooks and policies see it. It keeps what several of them need. Not safe for concurrent use.</summary>
internal sealed class AdmissionRequest(AdmissionAttributes attributes, IResourceCatalog catalog)
{
    private static readonly GroupResource Namespaces = new("", "namespaces");
    private static readonly string[] Operations = [.. Enum.GetNames<AdmissionOperation>().Select(name => name.ToUpperInvariant())];

    private VersionedRequest? _lastShown;
    private JsonObject? _namespace;

    public AdmissionAttributes Attributes => attributes;

    /// <summary>The version that the client speaks.</summary>
    public GroupVersion Version { get; } =
        attributes.Definition.Versions.Count > 1 && attributes.Request.ApiVersion.Length > 0
            ? GroupVersion.Parse(attributes.Request.ApiVersion)
            : new(attributes.Definition.Group, attributes.Definition.Versions[0].Name);

    /// <summary>As rules spell it: <c>CREATE</c>.</summary>
    public string Operation => Operations[(int)attributes.Operation];

    public bool IsForNamespace => attributes.Definition.GroupResource == Namespaces;

    /// <summary>A namespace counts as being in itself.</summary>
    public string Namespace => IsForNamespace ? attributes.Name : attributes.Request.Namespace;

    /// <summary>
    /// The labels of the new object and of the old one. A Scale has no labels, and the options of a connection cannot have any.
    /// </summary>
    public IEnumerable<JsonObject?> ObjectLabels =>
        attributes.Operation == AdmissionOperation.Connect ? []
        : SubresourceOfOtherKind?.Handler is IProjectedSubresource ? [null]
        : new[] { attributes.Document, attributes.Old }.OfType<JsonObject>().Select(o => o.Labels);

    /// <summary><c>scale</c>, <c>binding</c>, <c>exec</c> and the like; null if the request carries the object itself.</summary>
    public Subresource? SubresourceOfOtherKind =>
        attributes.Definition.Subresources.GetValueOrDefault(attributes.Request.Subresource) is { Handler: not FieldSubresource } found
            ? found
            : null;

    /// <summary>
    /// The API's webhooks and policies never see their own configuration, so a broken one can always be repaired. Those of manifests do.
    /// </summary>
    public static bool IsConfiguration(AdmissionAttributes attributes) => attributes.Definition.Group == "admissionregistration.k8s.io";

    /// <summary>Policies do see the configurations of webhooks: clusters guard those with them.</summary>
    public static bool IsPolicyOrBinding(AdmissionAttributes attributes) =>
        IsConfiguration(attributes) && !attributes.Definition.Kind.EndsWith("WebhookConfiguration", StringComparison.Ordinal);

    /// <summary>Whether <paramref name="version"/> is another way to reach the same objects.</summary>
    public bool IsEquivalent(GroupVersion version) =>
        attributes.Definition.Conversion is { } custom
            ? version.Group == Version.Group && custom.Versions.Contains(version.Version)
            : Served(version)?.StoragePrefix == attributes.Definition.StoragePrefix;

    /// <summary>Null for cluster-scoped objects.</summary>
    public async ValueTask<JsonObject?> NamespaceAsync(CancellationToken cancel) =>
        !attributes.Definition.Namespaced
            ? null
            : _namespace ??= await new AdmissionObjects(catalog).FindAsync(Namespaces, "", Namespace, cancel)
                ?? throw StatusException.NotFound(Namespaces, Namespace);

    /// <summary>The request with its objects, as they are now, in the version that a rule has matched.</summary>
    public async ValueTask<VersionedRequest> InVersionAsync(GroupVersion version, CancellationToken cancel)
    {
        if (_lastShown is { IsOutdated: false } && _lastShown.Version == version)
            return _lastShown;
        var served = Served(version)?.Versions.First(v => v.Name == version.Version) ?? attributes.Definition.Versions[0];
        return _lastShown = await VersionedRequest.CreateAsync(this, version, served, cancel);
    }

    public GroupVersionKind KindIn(GroupVersion version) => SubresourceOfOtherKind?.Kind ?? version.WithKind(attributes.Definition.Kind);

    /// <summary>An <c>admission.k8s.io</c> AdmissionRequest without its uid and its objects.</summary>
    public JsonObject Describe(GroupVersion version)
    {
        var request = new JsonObject
        {
            ["kind"] = Describe(KindIn(version).GroupVersion, "kind", KindIn(version).Kind),
            ["resource"] = Describe(version, "resource", attributes.Definition.Resource),
            ["subResource"] = attributes.Request.Subresource,
            ["requestKind"] = Describe(KindIn(Version).GroupVersion, "kind", KindIn(Version).Kind),
            ["requestResource"] = Describe(Version, "resource", attributes.Definition.Resource),
            ["requestSubResource"] = attributes.Request.Subresource,
            ["name"] = attributes.Name,
            ["namespace"] = Namespace,
            ["operation"] = Operation,
            ["userInfo"] = UserDocument.Of(attributes.Request.User),
            ["dryRun"] = attributes.Request.DryRun,
        };
        OmitEmpty(request)["options"] = attributes.Operation == AdmissionOperation.Connect ? null : Options();
        return request;
    }

    private JsonObject Options()
    {
        var delete = attributes.DeleteOptions;
        var preconditions = new JsonObject { ["uid"] = delete?.PreconditionUid, ["resourceVersion"] = delete?.PreconditionResourceVersion };
        return OmitEmpty(
            new()
            {
                ["kind"] = $"{attributes.Operation}Options",
                ["apiVersion"] = "meta.k8s.io/v1",
                ["dryRun"] = attributes.Request.DryRun ? new JsonArray("All") : null,
                ["fieldManager"] = attributes.Request.FieldManager,
                ["gracePeriodSeconds"] = delete?.GracePeriodSeconds,
                ["propagationPolicy"] = delete?.PropagationPolicy,
                ["preconditions"] = OmitEmpty(preconditions),
            }
        );
    }

    private static JsonObject OmitEmpty(JsonObject fields)
    {
        foreach (var (name, value) in fields.ToArray())
            if (value is null or JsonObject { Count: 0 } || fields.StringAt(name) is "")
                fields.Remove(name);
        return fields;
    }

    private static JsonObject Describe(GroupVersion version, string field, string value) =>
        new()
        {
            ["group"] = version.Group,
            ["version"] = version.Version,
            [field] = value,
        };

    private ResourceDefinition? Served(GroupVersion version) =>
        catalog.Find(version.WithResource(attributes.Definition.Resource))?.Definition;
}
