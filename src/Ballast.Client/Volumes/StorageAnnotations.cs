using k8s.Models;

namespace Ballast.Client.Volumes;

/// <summary>What binder, scheduler and provisioners tell one another on volumes and claims.</summary>
public static class StorageAnnotations
{
    /// <summary>On a claim: it has been bound, so a missing binding means that it is lost.</summary>
    public const string BindCompleted = "pv.kubernetes.io/bind-completed";

    /// <summary>The binder chose the partner; without it, a person did.</summary>
    public const string BoundByController = "pv.kubernetes.io/bound-by-controller";

    /// <summary>On a claim: the scheduler has a node for its pod, and wants the volume there.</summary>
    public const string SelectedNode = "volume.kubernetes.io/selected-node";

    /// <summary>On a volume: its provisioner.</summary>
    public const string ProvisionedBy = "pv.kubernetes.io/provisioned-by";

    /// <summary>On volumes and claims of a former built-in driver: the CSI driver that has them now.</summary>
    public const string MigratedTo = "pv.kubernetes.io/migrated-to";

    /// <summary>On a claim: the provisioner that should create its volume.</summary>
    public const string Provisioner = "volume.kubernetes.io/storage-provisioner";

    /// <summary>On a claim: the resizer that should expand its volume.</summary>
    public const string Resizer = "volume.kubernetes.io/storage-resizer";

    public const string BetaProvisioner = "volume.beta.kubernetes.io/storage-provisioner";

    /// <summary>On a volume that was grown: how large its file system still is.</summary>
    public const string PreResizeCapacity = "volume.alpha.kubernetes.io/pre-resize-capacity";

    internal const string BetaClass = "volume.beta.kubernetes.io/storage-class";

    extension(V1ObjectMeta metadata)
    {
        public string? Annotation(string name) => metadata.Annotations is { } all && all.TryGetValue(name, out var value) ? value : null;

        public V1ObjectMeta With(string annotation, string value) =>
            metadata with
            {
                Annotations = new Dictionary<string, string>(metadata.Annotations ?? new Dictionary<string, string>())
                {
                    [annotation] = value,
                },
            };

        public V1ObjectMeta Without(string annotation) =>
            metadata with
            {
                Annotations = metadata.Annotations?.Where(a => a.Key != annotation).ToDictionary(),
            };
    }
}
