using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.ApplySets;

/// <summary>A folder that <c>kubectl kustomize</c> renders.</summary>
internal static class Kustomization
{
    private static readonly string[] FileNames = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

    public static bool IsIn(string folder) => FileNames.Any(name => File.Exists(Path.Join(folder, name)));

    /// <exception cref="ClusterException">There is no kubectl, or it refuses the folder.</exception>
    public static ConfigurationFile Render(string folder)
    {
        var kubectl = InstalledPrograms.Find("kubectl")
            ?? throw new ClusterException($"{folder} has a kustomization, which needs kubectl on this machine: install it", 2);
        var result = new ProcessSpec(kubectl, "kustomize", folder).Run();
        return result.Failure is { } failure
            ? throw new ClusterException($"kubectl kustomize {folder} has failed: {failure}", 2)
            : ConfigurationFile.Parse(result.Output, $"kubectl kustomize {folder}");
    }
}
