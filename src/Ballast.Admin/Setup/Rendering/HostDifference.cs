using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Setup.Rendering;

/// <summary>Compares a rendered file or unit with the host's.</summary>
internal static class HostDifference
{
    /// <summary>They count only when a node registers.</summary>
    private static readonly string[] AtRegistration = ["--node-labels", "--register-with-taints"];

    /// <exception cref="ClusterException">The host's file is invalid.</exception>
    public static IEnumerable<HostChange> Of(RenderedFile file, HostState state)
    {
        HostChange[] changes = FileChecks.IsMissing(file.Path)
            ? [new(ChangeKind.Missing, $"write {file.Path}", file.Path)]
            : [.. OfMode(file), .. OfContent(file, state)];
        return changes.Select(change => change with { Component = file.Component });
    }

    public static IEnumerable<HostChange> OfUnit(string unit) =>
        Systemctl.Ask("is-enabled", unit) switch
        {
            // An empty file counts as masked too, and is written again.
            "masked" or "masked-runtime" when !FileChecks.IsMissing($"/etc/systemd/system/{unit}") =>
            [
                new(ChangeKind.Kept, $"{unit} is masked, and stays so", unit),
            ],
            "enabled" when Systemctl.Ask("is-active", unit) is not ("inactive" or "failed") => [],
            _ => [new(ChangeKind.Disabled, $"enable {unit}", unit)],
        };

    private static IEnumerable<HostChange> OfMode(RenderedFile file) =>
        FileChecks.IsMoreOpen(file.Path, file.Mode)
            ? [new(ChangeKind.Mode, $"chmod {Convert.ToString((int)file.Mode, 8)} {file.Path}", file.Path)]
            : [];

    private static IEnumerable<HostChange> OfContent(RenderedFile file, HostState state)
    {
        var present = File.ReadAllText(file.Path);
        return file.Kind switch
        {
            _ when present.Trim() == file.Text.Trim() => [],
            RenderedKind.Manifest => ManifestDifference.Changes(present, file.Text, state.KubeletProgram),
            RenderedKind.KubeletConfiguration => OfKubeletConfiguration(present, file),
            RenderedKind.KubeletFlags => OfKubeletFlags(present, file),
            RenderedKind.Default =>
            [
                new(ChangeKind.Kept, $"{file.Path} differs from Ballast's, and stays unless you delete it", file.Path),
            ],
            _ => [new(ChangeKind.Kept, $"{file.Path} has been edited, and the next upgrade replaces it", file.Path)],
        };
    }

    private static IEnumerable<HostChange> OfKubeletConfiguration(string present, RenderedFile file)
    {
        var before = Fields(present);
        var after = Fields(file.Text);
        return before
            .Keys.Union(after.Keys)
            .Where(key => before.GetValueOrDefault(key) != after.GetValueOrDefault(key))
            .Select(key => new HostChange(ChangeKind.KubeletSetting, key, key));

        Dictionary<string, string?> Fields(string text) =>
            ConfigurationFile.Parse(text, file.Path).Document().Entries().ToDictionary(f => f.Key, f => f.Value.Value?.ToJsonString());
    }

    private static IEnumerable<HostChange> OfKubeletFlags(string present, RenderedFile file)
    {
        var had = Flags(present);
        var wanted = Flags(file.Text);
        return wanted
            .Except(had)
            .Concat(had.Select(NameOf).Except(wanted.Select(NameOf)).Select(flag => $"no {flag}"))
            .Select(text => new HostChange(ChangeKind.KubeletSetting, text));

        static List<string> Flags(string text) =>
            [.. (KubeletDaemon.FlagsIn(text) ?? []).Where(flag => !AtRegistration.Contains(NameOf(flag)))];

        static string NameOf(string flag) => flag.Split('=')[0];
    }
}
