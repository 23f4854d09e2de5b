using Ballast.Admin.Configuration;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.PodEncryption;

namespace Ballast.Admin.Upgrades;

/// <summary>A change to the cluster's configuration: the flags of components, from a kubeadm file or one by one.</summary>
/// <param name="File">Its flags, volumes, variables and DNS settings replace the current ones; null for none.</param>
/// <param name="Arguments"><c>kube-apiserver:v=2</c> sets a flag, <c>kube-apiserver:v-</c> removes it.</param>
public sealed record ConfigurationChange(ClusterConfiguration? File, IReadOnlyList<string> Arguments)
{
    public static ConfigurationChange None { get; } = new(null, []);

    /// <summary>Wins over the file's; null for the file's, or else the cluster's.</summary>
    public KubernetesVersion? KubernetesVersion { get; init; }

    /// <summary>Go back to an earlier version of Kubernetes even if objects use what it lacks.</summary>
    public bool Force { get; init; }

    /// <summary>It comes from <c>apply</c>, which does the rest of the work on every host.</summary>
    private bool IsOfClusterFile { get; init; }

    public static ConfigurationChange OfClusterFile(ClusterConfiguration file) => new(file, []) { IsOfClusterFile = true };

    /// <exception cref="ClusterException">It asks for what an upgrade cannot change.</exception>
    public ClusterConfiguration On(ClusterConfiguration current)
    {
        var wanted = Changeable(current);
        if (wanted.ApiPort != current.ApiPort)
            throw new ClusterException(
                $"the API servers listen on port {current.ApiPort}, and an upgrade cannot change their secure-port: "
                    + "restore a backup onto new machines",
                2
            );
        RefuseFixed(wanted);
        EtcdOverrideChecks.RefuseMovingLeases(current, wanted);
        if (AddressChecks.ProblemOfVirtualAddress(wanted) is { } problem)
            throw new ClusterException($"the virtual address would stop working: {problem}", 2);
        if (File is not null && DnsChecks.Problems(wanted).ToList() is [var (field, misfit), ..])
            throw new ClusterException($"dns.{field}: {misfit}", 2);
        return wanted;
    }

    /// <summary>Whether there is anything to store. A file also mends DNS settings that somebody has edited into nonsense.</summary>
    /// <inheritdoc cref="On" path="/exception"/>
    public bool Changes(ClusterConfiguration current) =>
        On(current) is var wanted
        && (wanted.Render() != current.Render() || wanted.Dns != current.Dns || wanted.ProxyConfiguration != current.ProxyConfiguration);

    /// <summary>A sentence for each setting that will not be as in a new cluster of this file.</summary>
    public IEnumerable<string> Staying(ClusterConfiguration current)
    {
        var wanted = Changeable(current);
        foreach (var setting in KnownSettings.All.Where(setting => setting.Rule is not (SettingRule.Follows or SettingRule.HasOwnSteps)))
        {
            // The URL of a webhook may have a token.
            if (setting.TextOf(wanted) is { } value && value != setting.TextOf(File!) && value != setting.Default)
                yield return $"{setting.Name} stays {(value is ['{', ..] ? "as it is" : value)}, although the file does not say so: {setting.Way}";
        }
        if (ServiceAccountIssuers.Warning(wanted) is { } trusted)
            yield return trusted;
        if (NamesMembers(current) && !NamesMembers(wanted))
            yield return $"the API servers keep the members that {ControlPlaneEtcd.Flag} named: to change them, set that flag";

        static bool NamesMembers(ClusterConfiguration cluster) => cluster.ApiServerArguments.Any(flag => flag.Key == ControlPlaneEtcd.Flag);
    }

    /// <summary>With all that an upgrade can change, whatever else is asked for.</summary>
    internal ClusterConfiguration Changeable(ClusterConfiguration current)
    {
        var wanted = Arguments.Aggregate(File is null ? current : WithFile(current, File), With);
        return wanted with
        {
            KubernetesVersion = KubernetesVersion ?? wanted.KubernetesVersion,
            FormerIssuers = ServiceAccountIssuers.FormerOf(current, wanted),
        };
    }

    private ClusterConfiguration WithFile(ClusterConfiguration current, ClusterConfiguration file)
    {
        // The members of an etcd that is about to move keep their settings.
        if (IsOfClusterFile && (current.ExternalEtcd ?? file.ExternalEtcd) is not null)
            file = file.WithEtcdOf(current);
        var wanted = ClusterConfiguration.Components.Aggregate(current, (all, component) =>
            all.With(component, file.ArgumentsOf(component))
        );
        return KnownSettings
            .All.Where(setting =>
                (IsOfClusterFile || !setting.NeedsApply) && (setting.Rule == SettingRule.Follows || setting.IsSetIn(file))
            )
            .Aggregate(file.ApiPort == ClusterConfiguration.DefaultPort ? wanted.WithApiPort(current.ApiPort) : wanted, (all, setting) =>
                setting.Take(all, file)
            );
    }

    /// <summary>Clients and pods rely on certificate names, addresses and networks.</summary>
    private void RefuseFixed(ClusterConfiguration wanted)
    {
        if (File is null)
            return;
        // apply turns WireGuard on after its upgrades.
        var file = AtApiPort(IsOfClusterFile ? File with { WireGuard = null } : File);
        var cluster = AtApiPort(wanted with { WireGuard = wanted.WireGuard ?? WireGuardStage.Off });
        foreach (
            var setting in KnownSettings.All.Where(setting =>
                setting.Rule is not (SettingRule.Follows or SettingRule.Stays) && (setting.NeedsApply || setting.Rule == SettingRule.Fixed)
            )
        )
        {
            if (setting.IsSetIn(file) && setting.TextOf(file) != setting.TextOf(cluster))
                throw new ClusterException(
                    $"{setting.Name} is \"{setting.TextOf(file)}\" in the file and \"{setting.TextOf(cluster)}\" in the cluster"
                        + (IsOfClusterFile ? $": {setting.Way}" : ": an upgrade changes only programs and flags"),
                    2
                )
                {
                    Hint = setting.NeedsApply ? "ballast apply changes it" : setting.Way,
                };
        }

        // A file need not repeat the port that the cluster was made with.
        ClusterConfiguration AtApiPort(ClusterConfiguration other) =>
            other with
            {
                ControlPlaneEndpoint = other.ControlPlaneEndpoint.Replace(
                    $":{ClusterConfiguration.DefaultPort}",
                    $":{wanted.ApiPort}",
                    StringComparison.Ordinal
                ),
            };
    }

    private static ClusterConfiguration With(ClusterConfiguration configuration, string argument)
    {
        if (
            argument.Split(':', 2) is not [var component, { Length: > 0 } flag]
            || (!flag.Contains('=', StringComparison.Ordinal) && flag[^1] != '-')
        )
            throw new ClusterException(
                $"\"{argument}\" is not of the form COMPONENT:FLAG=VALUE, like kube-apiserver:v=2, or COMPONENT:FLAG- to remove a flag",
                2
            );
        if (!ClusterConfiguration.Components.Contains(component))
        {
            throw new ClusterException(
                $"there is no component \"{component}\""
                    + (
                        CommandLine.Nearest(component, ClusterConfiguration.Components) is { } nearest
                            ? $", did you mean {nearest}?"
                            : $": choose from {string.Join(", ", ClusterConfiguration.Components)}"
                    ),
                2
            );
        }
        var equals = flag.IndexOf('=', StringComparison.Ordinal);
        var name = (equals < 0 ? flag[..^1] : flag[..equals]).TrimStart('-');
        var others = configuration.ArgumentsOf(component).Where(a => a.Key != name);
        if (equals >= 0)
            others = others.Append(KeyValuePair.Create(name, flag[(equals + 1)..]));
        else if (configuration.ArgumentsOf(component).All(a => a.Key != name))
            throw new ClusterException($"{component} has no flag \"{name}\" to remove: it has {Given(configuration, component)}", 2);
        return configuration.With(component, [.. others]);
    }

    private static string Given(ClusterConfiguration configuration, string component) =>
        configuration.ArgumentsOf(component) is { Count: > 0 } some ? string.Join(", ", some.Select(a => a.Key)) : "none";
}
