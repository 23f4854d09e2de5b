namespace Ballast.ComponentBase;

/// <summary>
/// A version of Kubernetes that this build can be, and the one table of what each changes. New fields are marked with <c>since=</c> in
/// <c>merge-semantics.txt</c>, and have a gate in the API server's <c>KnownFeatures</c>.
/// </summary>
public sealed class KubernetesVersion
{
    /// <summary>Oldest first.</summary>
    public static IReadOnlyList<KubernetesVersion> All { get; } =
    [
        new(36, 2),
        new(37, 0)
        {
            StableApis =
            [
                new("certificates.k8s.io", "clustertrustbundles", "v1beta1"),
                new("certificates.k8s.io", "podcertificaterequests", "v1beta1"),
                new("resource.k8s.io", "devicetaintrules", "v1beta2"),
                new("storagemigration.k8s.io", "storageversionmigrations", "v1beta1"),
                new("metrics.k8s.io", "nodes", "v1beta1"),
                new("metrics.k8s.io", "pods", "v1beta1"),
            ],
            GatesOn =
            [
                "AllowUnsafeMalformedObjectDeletion",
                "ClusterTrustBundle",
                "ClusterTrustBundleProjection",
                "DRADeviceTaintRules",
                "HPAGeneration",
                "HPAScaleToZero",
                "KubeletInUserNamespace",
                "MaxUnavailableStatefulSet",
                "NodeControllerLeaseCircuitBreaker",
                "PersistentVolumeClaimUnusedSinceTime",
                "PodCertificateRequest",
                "SELinuxMount",
                "StorageCapacityScoring",
                "StorageVersionMigrator",
                "VolumeLimitScaling",
                "WatchListCompression",
            ],
            Behaviors =
            [
                VersionedBehavior.BindingsAreValidated,
                VersionedBehavior.CrdColumns,
                VersionedBehavior.EffectiveDefaultClass,
                VersionedBehavior.EvictionCauses,
                VersionedBehavior.PodLevelDefaults,
                VersionedBehavior.PodStatusKeepsClaims,
                VersionedBehavior.PoolNameSelector,
                VersionedBehavior.StaticNamesAreReserved,
                VersionedBehavior.TemplatesNeedImageReference,
                VersionedBehavior.UpdatesOutliveNamespace,
                VersionedBehavior.WebhooksSkipReviews,
            ],
        },
    ];

    private KubernetesVersion(int minor, int patch) => (Minor, GitVersion) = (minor, $"v1.{minor}.{patch}");

    /// <summary>What a new cluster gets.</summary>
    public static KubernetesVersion Latest => All[^1];

    /// <summary>Of a component without <c>--emulated-version</c>: the builds that did not know the flag were this version.</summary>
    public static KubernetesVersion Unstated => All[0];

    /// <summary><c>1.36 or 1.37</c>, for messages.</summary>
    public static string Choices => string.Join(" or ", All);

    public int Minor { get; }

    /// <summary><c>v1.37.0</c>.</summary>
    public string GitVersion { get; }

    private IReadOnlyList<StableApi> StableApis { get; init; } = [];

    private IReadOnlyList<string> GatesOn { get; init; } = [];

    private VersionedBehavior[] Behaviors { get; init; } = [];

    /// <summary>Null if this build cannot be that version.</summary>
    public static KubernetesVersion? Find(int minor) => All.FirstOrDefault(version => version.Minor == minor);

    /// <summary>The version of this build that is closest to one that it may not know.</summary>
    public static KubernetesVersion Nearest(int minor) => All.MinBy(version => Math.Abs((long)version.Minor - minor))!;

    /// <summary>37 for <c>1.37</c> and for <c>v1.37.3+k3s1</c>; null if it is no version of Kubernetes.</summary>
    public static int? MinorOf(string? text) =>
        text?.TrimStart('v').Split('.') is ["1", var minor, ..] && minor.All(char.IsAsciiDigit) && ushort.TryParse(minor, out var number)
            ? number
            : null;

    /// <summary>The gates that this version or an earlier one of <see cref="All"/> has switched on by default.</summary>
    public IEnumerable<string> DefaultGates => All.Where(version => version.Minor <= Minor).SelectMany(version => version.GatesOn);

    public bool Has(VersionedBehavior behavior)
    {
        for (var i = 0; i < All.Count && All[i].Minor <= Minor; i++)
            if (All[i].Behaviors.Contains(behavior))
                return true;
        return false;
    }

    /// <summary>The beta that stands in for a resource's <c>v1</c> until a later version; null if there is none.</summary>
    public string? BetaOf(string group, string resource) =>
        All.Where(version => version.Minor > Minor)
            .SelectMany(version => version.StableApis)
            .FirstOrDefault(api => api.Group == group && api.Resource == resource)
            ?.Beta;

    /// <summary>
    /// Whether the resource has become <c>v1</c>, and served by default, in this version or an earlier one of <see cref="All"/>.
    /// </summary>
    public bool HasGraduated(string group, string resource) =>
        Unstated.BetaOf(group, resource) is not null && BetaOf(group, resource) is null;

    /// <summary><c>1.37</c>.</summary>
    public override string ToString() => $"1.{Minor}";

    private sealed record StableApi(string Group, string Resource, string Beta);
}

/// <summary>What a version changes without a gate.</summary>
public enum VersionedBehavior
{
    /// <summary><c>pods/binding</c> checks the node's name, the labels and the annotations.</summary>
    BindingsAreValidated,

    /// <summary><c>kubectl get crd</c> shows the group, the scope and the versions.</summary>
    CrdColumns,

    /// <summary>Of several default StorageClasses, <c>kubectl get</c> marks only the one that claims get.</summary>
    EffectiveDefaultClass,

    /// <summary>An eviction that a broken budget forbids has the cause <c>DisruptionBudget</c>.</summary>
    EvictionCauses,

    /// <summary>A pod's <c>spec.resources</c> is completed from its containers, and kept when an update omits it.</summary>
    PodLevelDefaults,

    /// <summary>An update of a pod's status that omits the fields on resource claims keeps them.</summary>
    PodStatusKeepsClaims,

    /// <summary>ResourceSlices can be selected by <c>spec.pool.name</c>.</summary>
    PoolNameSelector,

    /// <summary>Only webhooks and policies from files may have a name that ends in <c>.static.k8s.io</c>.</summary>
    StaticNamesAreReserved,

    /// <summary>An image volume needs its <c>reference</c> in a pod template too.</summary>
    TemplatesNeedImageReference,

    /// <summary>An object whose namespace is gone can be updated, to remove its finalizers.</summary>
    UpdatesOutliveNamespace,

    /// <summary>Admission webhooks do not get TokenReviews and access reviews.</summary>
    WebhooksSkipReviews,
}
