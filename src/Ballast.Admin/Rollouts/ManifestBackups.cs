using Ballast.Admin.Hosts;
using Ballast.Admin.Setup.Rendering;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Rollouts;

/// <summary>
/// Each component's last known good manifest, kept with kubeadm's other temporary files. Used to roll back a manifest that does not become
/// healthy, even if the command that wrote it has died.
/// </summary>
internal sealed class ManifestBackups(HostPaths paths)
{
    public string Folder => Path.Combine(paths.Kubernetes, "tmp/kubeadm-backup-manifests");

    public void Keep(string component, string manifest) => AtomicFile.Write(FileOf(component), manifest, AtomicFile.Secret);

    /// <summary>Null if none was kept.</summary>
    public string? Find(string component) => File.Exists(FileOf(component)) ? File.ReadAllText(FileOf(component)) : null;

    /// <summary>Forgets those of earlier changes.</summary>
    public void Clear()
    {
        foreach (var component in HostRenderer.Components.Where(c => File.Exists(FileOf(c))))
            AtomicFile.Delete(FileOf(component));
    }

    private string FileOf(string component) => Path.Combine(Folder, component + ".yaml");
}
