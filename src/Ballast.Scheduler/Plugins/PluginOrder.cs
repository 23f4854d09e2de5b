using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Framework;

namespace Ballast.Scheduler.Plugins;

/// <summary>
/// Which plugins a profile runs where, and in which order. Settings for one extension point override <c>multiPoint</c>, which overrides the
/// defaults. Enabled overrides disabled.
/// </summary>
internal static class PluginOrder
{
    public const string MultiPoint = "multiPoint";
    private const string All = "*";
    private static readonly PluginSet Nothing = new();

    /// <summary>The names of the plugins at <paramref name="point"/>, of which each implements it.</summary>
    public static IReadOnlyList<string> Of(string point, ProfileConfiguration profile)
    {
        var implemented = ExtensionPoint.All.First(p => p.Name == point).Interface;
        var own = profile.Plugins.GetValueOrDefault(point, Nothing);
        var named = own.Enabled.Select(p => p.Name).ToArray();
        var off = own.Disabled.Select(p => p.Name).ToHashSet();
        if (off.Contains(All))
            return named;
        var everywhere = Everywhere(profile)
            .Select(p => p.Name)
            .Where(n => PluginRegistry.Implements(n, implemented) && !off.Contains(n))
            .ToArray();
        // Default plugins that are named here again keep the lead, in the order given here; new ones come last.
        return [.. named.Intersect(everywhere), .. everywhere.Except(named), .. named.Except(everywhere)];
    }

    /// <summary>The weight of each plugin's scores.</summary>
    public static IReadOnlyDictionary<string, int> Weights(ProfileConfiguration profile) =>
        profile
            .Plugins.GetValueOrDefault("score", Nothing)
            .Enabled.Concat(Everywhere(profile))
            .DistinctBy(p => p.Name)
            .ToDictionary(p => p.Name, p => Math.Max(1, p.Weight));

    /// <summary>
    /// The default plugins as <c>multiPoint</c> changes them: another weight leaves a plugin in its place, new ones are last.
    /// </summary>
    private static IEnumerable<PluginReference> Everywhere(ProfileConfiguration profile)
    {
        var set = profile.Plugins.GetValueOrDefault(MultiPoint, Nothing);
        var off = set.Disabled.Select(p => p.Name).ToHashSet();
        var kept = PluginRegistry
            .Defaults.Where(d => !off.Contains(All) && !off.Contains(d.Name))
            .Select(d => set.Enabled.FirstOrDefault(e => e.Name == d.Name) ?? d)
            .ToArray();
        return [.. kept, .. set.Enabled.Except(kept)];
    }
}
