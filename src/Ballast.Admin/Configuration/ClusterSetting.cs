using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.Configuration;
using k8s.Models;

namespace Ballast.Admin.Configuration;

/// <summary>What a new file does to a setting of a cluster that exists.</summary>
internal enum SettingRule
{
    /// <summary>It is what the last file said, or left out.</summary>
    Follows,

    /// <summary>It stays if the file leaves it out.</summary>
    FollowsIfSet,

    /// <summary>Steps of <c>apply</c> change it, and no upgrade does.</summary>
    HasOwnSteps,

    /// <summary>A file that asks for another value is refused.</summary>
    Fixed,

    /// <summary>A file that asks for another value gets a warning.</summary>
    Stays,
}

/// <summary>A row of <see cref="KnownSettings"/>.</summary>
/// <param name="Name">Its place in a file.</param>
internal record ClusterSetting(string Name, SettingRule Rule, Func<ClusterConfiguration, string?> TextOf)
{
    /// <summary>Gives the first configuration the value of the second.</summary>
    public Func<ClusterConfiguration, ClusterConfiguration, ClusterConfiguration> Take { get; init; } = (cluster, _) => cluster;

    /// <summary>It needs work on every host that <c>upgrade</c> does not do.</summary>
    public bool NeedsApply { get; init; }

    /// <summary>What a new cluster gets if its file says nothing.</summary>
    public string? Default { get; init; }

    /// <summary>How to get another value.</summary>
    public string Way { get; init; } = Rule == SettingRule.Fixed ? "only a new cluster can have another" : "to change it, set it there";

    public bool IsSetIn(ClusterConfiguration file) => TextOf(file) != TextOf(new());
}

/// <summary>A field that kubeadm lacks. It has a key of its own in <c>kubeadm-config</c>, so that older builds can read the rest.</summary>
internal sealed record OwnSetting(string Name, string Key, SettingRule Rule, Func<ClusterConfiguration, JsonNode?> ToJson)
    : ClusterSetting(Name, Rule, cluster => ToJson(cluster)?.ToJsonString().Trim('"'))
{
    public required Func<ClusterConfiguration, ConfigurationField, ClusterConfiguration> Read { get; init; }

    public required Func<ClusterConfiguration, V1ConfigMap, ClusterConfiguration> Load { get; init; }

    /// <summary>The value of its <see cref="Key"/>; null for none.</summary>
    public string? Stored(ClusterConfiguration cluster) =>
        ToJson(cluster) is JsonObject fields ? YamlWriter.Write(fields) : TextOf(cluster);
}
