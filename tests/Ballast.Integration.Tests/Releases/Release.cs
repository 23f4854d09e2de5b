using Ballast.Integration.Tests.Documents;

namespace Ballast.Integration.Tests.Releases;

/// <summary>What <c>eng/record-release</c> has recorded of a released build.</summary>
/// <param name="Format">Its number. A later release of the same format adds its version: <c>5-0.7.1</c>.</param>
internal sealed record Release(string Format)
{
    private static string Records => Path.Combine(ConsoleCommand.Root(), "tests/Ballast.Integration.Tests/Releases");

    /// <summary>Oldest first.</summary>
    public static IEnumerable<string> Formats =>
        from folder in Directory.GetDirectories(Records, "format-*")
        let format = Path.GetFileName(folder)["format-".Length..]
        orderby Version.Parse(format.Contains('-') ? format.Replace('-', '.') : $"{format}.0")
        select format;

    /// <summary>Where its cluster was, so that the files are opened as they were written.</summary>
    public string Home => $"/tmp/ballast-format-{Format}";

    /// <summary>The uid that the ConfigMap <c>undone</c> had before it was deleted; null before 0.10.0.</summary>
    public string? UndoneUid => File.Exists(FileOf("undone-uid.txt")) ? File.ReadAllText(FileOf("undone-uid.txt")) : null;

    /// <summary>Whether it has installed the chart of <c>cluster.yaml</c>.</summary>
    public bool HasChart => Formats.SkipWhile(format => format != "6-0.10.0").Contains(Format);

    /// <summary>Whether it has rotated all keys, and revoked a certificate. The credentials are in <see cref="Home"/>.</summary>
    public bool HasRotations => Formats.SkipWhile(format => format != "7").Contains(Format);

    /// <summary>Whether its cluster has a run in the history of <c>apply</c>.</summary>
    public bool HasHistory => Formats.SkipWhile(format => format != "8").Contains(Format);

    public string FileOf(string name) => Path.Combine(Records, $"format-{Format}", name);

    /// <summary>The lines <c>COMMAND: WORDS</c> of a record.</summary>
    public IEnumerable<(string Command, string[] Words)> Read(string name) =>
        File.ReadLines(FileOf(name))
            .Select(line => line.Split(':', 2))
            .Select(line => (line[0], line[1].Split(' ', StringSplitOptions.RemoveEmptyEntries)));
}
