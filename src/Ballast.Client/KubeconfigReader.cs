using k8s;
using k8s.KubeConfigModels;
using YamlDotNet.Serialization;

namespace Ballast.Client;

/// <summary>
/// Reads kubeconfigs. The package's own reader looks at every type of the Kubernetes API first, which costs each process a quarter of a
/// second of CPU time and 25 MB at its start.
/// </summary>
public static class KubeconfigReader
{
    private static readonly IDeserializer Yaml = new DeserializerBuilder().IgnoreUnmatchedProperties().Build();

    /// <summary>Parses the file without reading the files it references.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="YamlDotNet.Core.YamlException">The file is not a kubeconfig.</exception>
    public static K8SConfiguration Read(string path)
    {
        var config = Parse(File.ReadAllText(path));
        // Files that it names are relative to it.
        config.FileName = Path.GetFullPath(path);
        return config;
    }

    /// <exception cref="YamlDotNet.Core.YamlException">The text is not a kubeconfig.</exception>
    public static K8SConfiguration Parse(string text)
    {
        var config = Yaml.Deserialize<K8SConfiguration?>(text) ?? new();
        // kubectl writes an empty list as null, and the package trips over an entry without a name.
        config.Clusters = [.. config.Clusters?.Where(c => c?.Name is not null) ?? []];
        config.Contexts = [.. config.Contexts?.Where(c => c?.Name is not null) ?? []];
        config.Users = [.. config.Users?.Where(u => u?.Name is not null) ?? []];
        return config;
    }

    /// <summary>How a client reaches the server of the current context.</summary>
    /// <exception cref="k8s.Exceptions.KubeConfigException">The context, its cluster or its user is missing or incomplete.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="YamlDotNet.Core.YamlException">The file is not a kubeconfig.</exception>
    public static KubernetesClientConfiguration Load(string path) => KubernetesClientConfiguration.BuildConfigFromConfigObject(Read(path));
}
