namespace Ballast.ComponentBase.Processes;

/// <summary>
/// A build has a link to its program for each component. A process that is started through it has the component's name in <c>ps</c>, in
/// the kernel's log and in <c>argv[0]</c>, which is where kube-bench, Longhorn and others look for it.
/// </summary>
public static class ComponentLink
{
    private const string Program = "ballast";

    /// <summary>The link to start instead of the program; null if its build has none for these arguments.</summary>
    public static string? Find(string program, IReadOnlyList<string> arguments) =>
        Path.GetFileName(program) == Program
        && arguments is [var component, ..]
        && component.All(c => char.IsAsciiLetterLower(c) || c == '-')
        && new FileInfo(Path.Join(Path.GetDirectoryName(program), component)) is { Exists: true, LinkTarget: Program } link
            ? link.FullName
            : null;

    /// <summary>A running process's command, with the program in place of the link.</summary>
    public static string[] Resolve(string[] command) =>
        command is [var link, var component, ..] && Path.GetFileName(link) == component
            ? [Path.Join(Path.GetDirectoryName(link), Program), .. command[1..]]
            : command;
}
