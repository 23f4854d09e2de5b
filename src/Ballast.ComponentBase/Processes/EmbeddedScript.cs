using System.Text.RegularExpressions;

namespace Ballast.ComponentBase.Processes;

/// <summary>Reads a shell script that is embedded in an assembly. Every <c>.sh</c> file of a project is, under its file name.</summary>
/// <remarks>
/// Lines that start with <c># shellcheck</c> are left out, and so is the last line break. Some scripts are written to hosts, where any
/// other change restarts a daemon.
/// </remarks>
public static partial class EmbeddedScript
{
    /// <param name="user">A type of the assembly that has the script.</param>
    /// <param name="name">Its file name.</param>
    public static string Read(Type user, string name)
    {
        using var stream = user.Assembly.GetManifestResourceStream(name);
        if (stream is null)
            throw new InvalidOperationException($"{user.Assembly.GetName().Name} has no script {name}");

        using var reader = new StreamReader(stream);
        var lines = reader.ReadToEnd().ReplaceLineEndings("\n").TrimEnd('\n').Split('\n');
        return string.Join('\n', lines.Where(line => !line.TrimStart().StartsWith("# shellcheck ", StringComparison.Ordinal)));
    }

    /// <summary>
    /// Reads a script, and replaces each <c>@name@</c> in it. The values are not quoted, and not searched for placeholders.
    /// </summary>
    public static string Read(Type user, string name, Dictionary<string, string> values) =>
        Placeholder().Replace(Read(user, name), match => values[match.Value.Trim('@')]);

    [GeneratedRegex("@[a-z_]+@")]
    private static partial Regex Placeholder();
}
