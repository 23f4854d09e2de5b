using System.Globalization;

namespace Ballast.ComponentBase.Linux;

/// <summary>A control group. With cgroup v2 it is one folder; with v1 it is a folder of the same name for each controller.</summary>
/// <param name="Name">As the <c>cgroupfs</c> driver spells it: <c>/kubepods/burstable</c>.</param>
/// <param name="Mount">Where cgroups are mounted.</param>
public sealed record Cgroup(string Name, string Mount = "/sys/fs/cgroup")
{
    public bool IsV2 => File.Exists(Path.Combine(Mount, "cgroup.controllers"));

    public Cgroup Child(string name) => this with { Name = Path.Combine(Name, name) };

    /// <summary>The folder with the files of a controller, such as <c>memory</c>.</summary>
    public string FolderOf(string controller) => Path.Join(Mount, IsV2 ? "" : controller, Name);

    /// <summary>The ids of the processes in this group and in all below it.</summary>
    public IReadOnlyList<int> Processes() =>
        [
            .. InnermostFirst(FolderOf("memory"))
                .SelectMany(folder => UnlessRemoved(() => File.ReadAllLines(Path.Combine(folder, "cgroup.procs"))))
                .Select(id => int.Parse(id, CultureInfo.InvariantCulture))
                .Where(id => id > 0), // 0 stands for a process of another PID namespace.
        ];

    /// <summary>Removes this group and all below it, if it exists.</summary>
    /// <exception cref="IOException">A process is still in it.</exception>
    public void Remove()
    {
        var hierarchies = IsV2 || !Directory.Exists(Mount) ? [Mount] : Directory.GetDirectories(Mount);
        foreach (var folder in hierarchies.SelectMany(hierarchy => InnermostFirst(Path.Join(hierarchy, Name))))
            Directory.Delete(folder);
    }

    private static IEnumerable<string> InnermostFirst(string folder) =>
        Directory.Exists(folder) ? UnlessRemoved(() => Directory.GetDirectories(folder)).SelectMany(InnermostFirst).Append(folder) : [];

    private static string[] UnlessRemoved(Func<string[]> read)
    {
        try
        {
            return read();
        }
        catch (IOException)
        {
            return []; // Its container has just ended.
        }
    }
}
