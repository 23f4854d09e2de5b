namespace Ballast.Admin.Configuration;

/// <summary>As with kubeadm, a user's list of admission plugins replaces the default one, which has NodeRestriction.</summary>
public static class NodeRestrictionFlag
{
    public const string Name = "enable-admission-plugins";
    public const string Plugin = "NodeRestriction";
    public const string Risk = "any node can change every Node and delete every pod";

    /// <param name="values">The flag may be given several times.</param>
    public static IReadOnlyList<string> PluginsIn(IEnumerable<string> values) =>
        [.. values.SelectMany(value => value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))];

    /// <summary>Null if the plugin stays on.</summary>
    internal static string? Warning(ClusterConfiguration cluster) =>
        cluster.ApiServerArguments.Where(flag => flag.Key == Name).Select(flag => flag.Value).ToList() is [_, ..] values
        && !PluginsIn(values).Contains(Plugin)
            ? $"{Name} replaces the default and so turns {Plugin} off: {Risk}. Add {Plugin} to the list"
            : null;
}
