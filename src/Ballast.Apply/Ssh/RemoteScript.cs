using System.Text;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Ssh;

/// <summary>
/// Runs one program on a host. The login shell, whichever it is, sees only <see cref="Reader"/>; the script is the first line of standard
/// input. So no argument is in a command line of ssh or in sudo's log.
/// </summary>
/// <remarks>
/// <code>
/// in:   script \n  the program's input  \n
/// out:  noise MARK the program's output MARK exit code MARK
/// err:  noise MARK the program's errors MARK
/// </code>
/// The last newline is sent when the exit code has arrived. If the input ends without it, the caller is gone, and the program gets SIGTERM.
/// </remarks>
internal static class RemoteScript
{
    /// <summary>Means the same to sh, csh and fish.</summary>
    public const string Reader = """/bin/sh -c 'IFS= read -r ballast && eval "$ballast"'""";

    /// <summary>In place of an exit code.</summary>
    public const string NotFound = "not-found";

    /// <summary>RHEL's sudo leaves out /usr/local, and a user's PATH has no sbin.</summary>
    private const string Folders = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /// <summary>It begins with a byte that text does not have, so that none is held back as a possible start of it.</summary>
    public static byte[] Mark(string id) => Encoding.ASCII.GetBytes($"\u001e{id}");

    public static string Of(ProcessSpec spec, long inputLength, string id) =>
        string.Join(
            "; ",
            """nl=$(printf '\n.'); nl=${nl%.}""",
            $$"""mark() { printf '\036%s' {{id}}; }""",
            $"umask 022; export PATH=\"$PATH:{Folders}\"; mark; mark >&2",
            $$"""{ head -c {{inputLength}}; exec >/dev/null 2>&1; read -r done || kill -TERM 0; } | """
                + $$"""{ if command -v {{Word(spec.Program)}} >/dev/null""",
            $"then ({string.Join(" && ", Steps(spec))}); code=$?; else code={NotFound}; fi",
            "mark >&2; mark; printf %s $code; mark; }\n"
        );

    private static IEnumerable<string> Steps(ProcessSpec spec)
    {
        var variables = new Dictionary<string, string?>();
        if (spec.CapturesOutput)
            variables["LC_ALL"] = "C";
        spec.Environment?.Invoke(variables);
        yield return $"cd {Word(Path.Combine("/", spec.WorkingDirectory))}";
        foreach (var (name, value) in variables)
            yield return value is null ? $"unset {Word(name)}" : $"export {Word($"{name}={value}")}";
        yield return $"exec {string.Join(' ', spec.Arguments.Prepend(spec.Program).Select(Word))}";
    }

    private static string Word(string text) =>
        text.Contains('\0', StringComparison.Ordinal)
            ? throw new ProcessException("an argument of a program cannot hold a null character")
            : ShellWords.Quote(text).Replace("\n", "'\"$nl\"'", StringComparison.Ordinal);
}
