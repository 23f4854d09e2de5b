using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.ComponentBase.Configuration;
using Ballast.Laboratory.Network;

namespace Ballast.Laboratory.Clusters;

/// <summary>
/// The file of <c>up -f</c>: the command's options, one per line, in Kubernetes' spelling.
/// <code>
/// name: test
/// controlPlanes: 3
/// workers: 4
/// topology: external
/// </code>
/// </summary>
public static class UpFile
{
    /// <param name="given">Receives the names of the options that the file sets.</param>
    /// <exception cref="ClusterException">The file is unreadable or invalid. The message names every problem.</exception>
    public static ClusterOptions Read(string path, ISet<string> given) => Read(ConfigurationFile.Read(path), given);

    internal static ClusterOptions Read(ConfigurationFile file, ISet<string> given)
    {
        var (root, defaults) = (file.Documents is [var first, ..] ? first : file.Absent(), new ClusterOptions());
        if (!root.IsSet)
            root.Mistyped("the file is empty: give options such as \"workers: 2\"");
        foreach (var other in file.Documents.Skip(1))
            other.Mistyped("the file must have one document: remove the --- before this line");
        var options = new ClusterOptions
        {
            Name = root["name"].Parsed(ClusterOptions.ValidName) ?? defaults.Name,
            ControlPlanes = Count(root["controlPlanes"], 1, 9) ?? defaults.ControlPlanes,
            Workers = Count(root["workers"], 0, 100) ?? defaults.Workers,
            Zones = Count(root["zones"], 1, 100) ?? defaults.Zones,
            RoutedZones = root["routedZones"].Flag() ?? defaults.RoutedZones,
            Topology = Choice<Topology>(root["topology"]) ?? defaults.Topology,
            KeyAlgorithm = root["keyAlgorithm"].KeyAlgorithm() ?? defaults.KeyAlgorithm,
            AllowEvenEtcd = root["allowEvenEtcd"].Flag() ?? defaults.AllowEvenEtcd,
            EncryptSecrets = root["encryptSecrets"].Flag() ?? defaults.EncryptSecrets,
            LoadBalancer = Choice<LoadBalancerKind>(root["loadBalancer"]) ?? defaults.LoadBalancer,
            ControlPlaneEndpoint = root["controlPlaneEndpoint"].Parsed(text => ClusterConfiguration.WithPort(text)),
            Network = Choice<HostNetworkKind>(root["network"]),
            Runtime = Choice<PodRuntime>(root["runtime"]),
            DualStack = root["dualStack"].Flag() ?? defaults.DualStack,
            Monitoring = root["monitoring"].Flag(),
            Tracing = root["tracing"].Flag() ?? defaults.Tracing,
        };
        file.Check(problems => new ClusterException(problems, file.IsReadable ? 2 : 1));
        foreach (var (key, _) in root.Entries().Where(entry => entry.Value.Text() is not null))
            given.Add("--" + string.Concat(key.Select(c => char.IsUpper(c) ? "-" + char.ToLowerInvariant(c) : c.ToString())));
        return options;
    }

    private static int? Count(ConfigurationField field, int least, int most)
    {
        var count = field.Number();
        if (count < least || count > most)
            field.Refuse($"{count} is out of range: choose from {least} to {most}");
        return count;
    }

    private static T? Choice<T>(ConfigurationField field)
        where T : struct, Enum
    {
        string[] names = [.. Enum.GetNames<T>().Select(name => name.ToLowerInvariant())];
        var text = field.Text()?.ToLowerInvariant();
        return (names.Contains(text) ? text : field.OneOf(names)) is { } choice ? Enum.Parse<T>(choice, ignoreCase: true) : null;
    }
}
