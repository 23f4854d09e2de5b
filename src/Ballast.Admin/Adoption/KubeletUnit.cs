using Ballast.Admin.Hosts;

namespace Ballast.Admin.Adoption;

/// <summary>Upstream's <c>kubelet.service</c>. Ballast's has the same name, and is in the folder that systemd prefers.</summary>
internal sealed class KubeletUnit(HostPaths paths, AdoptionNotes notes)
{
    public const string Name = "kubelet.service";

    private const string Mask =
        "# ballast adopt has switched off this drop-in of upstream's kubelet. ballast adopt --undo brings it back.\n";

    /// <summary>Of files with one name, systemd reads only the first.</summary>
    private static readonly string[] Folders = ["etc", "run", "usr/local/lib", "usr/lib", "lib"];

    /// <summary>What upstream's packages set. Variables count through the command and the proxy of the kubelet that runs.</summary>
    private static readonly string[] Stock =
    [
        "After",
        "Description",
        "Documentation",
        "Environment",
        "EnvironmentFile",
        "ExecStart",
        "Restart",
        "RestartSec",
        "StartLimitInterval",
        "StartLimitIntervalSec",
        "WantedBy",
        "Wants",
    ];

    public static string FileOn(HostPaths paths) => Path.Combine(paths.Root, "etc/systemd/system", Name);

    /// <summary>The files that override the drop-ins which would start upstream's kubelet. The other drop-ins apply to Ballast's.</summary>
    public IEnumerable<(string Path, string Text)> Masks()
    {
        var places = Folders.Select(folder => Path.Combine(paths.Root, folder, "systemd/system", Name)).ToList();
        var dropIns = places
            .Where(unit => Directory.Exists(unit + ".d"))
            .SelectMany(unit => Directory.GetFiles(unit + ".d", "*.conf"))
            .DistinctBy(Path.GetFileName)
            .ToLookup(file => Lines(file).Any(line => KeyOf(line) == "ExecStart"));
        foreach (var file in places.Where(File.Exists).Take(1).Concat(dropIns[true]))
        {
            notes.Note("kubelet", file, SettingOutcome.Changed, "Ballast's unit");
            foreach (var line in Lines(file).Where(line => !Stock.Contains(KeyOf(line))))
                notes.Note("kubelet", line, SettingOutcome.Dropped, "to keep it, put it into a drop-in without ExecStart");
        }
        foreach (var file in dropIns[false])
            notes.Note("kubelet", file, SettingOutcome.Kept);
        return dropIns[true].Select(file => (Path.Combine(FileOn(paths) + ".d", Path.GetFileName(file)), Mask));
    }

    private static IEnumerable<string> Lines(string file) =>
        File.ReadAllText(file)
            .Replace("\\\n", " ", StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.TrimEntries)
            .Where(line => line is not ([] or ['#' or ';' or '[', ..]));

    private static string KeyOf(string line) => line.Split('=')[0].Trim();
}
