namespace Ballast.Client;

/// <summary>What the built-in provisioner and the kubelets agree on. Its volumes are folders on nodes.</summary>
public static class LocalPath
{
    public const string Provisioner = "ballast.dev/local-path";

    /// <summary>The folder in a kubelet's root that holds the volumes, each under its own name.</summary>
    public const string Folder = "local-path";

    /// <summary>Followed by a volume's name, an annotation that asks a Node to delete its data. The kubelet removes it when done.</summary>
    public const string DeleteAnnotation = "delete.local-path.ballast.dev/";

    /// <summary>How long a volume outlasts its claim, for <c>ballast undo</c>. A new volume gets the annotation from its class.</summary>
    public const string KeepDeletedAnnotation = "local-path.ballast.dev/keep-deleted";

    /// <summary>An annotation of a volume whose folder has been made. From then on a missing folder is an error.</summary>
    public const string CreatedAnnotation = "local-path.ballast.dev/created";

    /// <summary>
    /// Followed by a volume's name, an annotation by which a Node says the same, since a kubelet may not write volumes. The provisioner
    /// removes it once the volume has <see cref="CreatedAnnotation"/>.
    /// </summary>
    public const string CreatedOnNodeAnnotation = "created.local-path.ballast.dev/";
}
