using System.Text.RegularExpressions;

namespace Ballast.Admin.Prerequisites;

/// <summary>The machine's programs and libraries that the processes of Ballast's units have mapped. Pods bring their own.</summary>
internal static partial class CodeInUse
{
    /// <summary>Ballast's own files are left out: a new build is for <c>apply</c> to roll out.</summary>
    /// <param name="proc"><c>/proc</c>.</param>
    public static List<(string Path, bool IsReplaced)> Read(string proc) =>
        [
            .. Directory
                .EnumerateDirectories(proc)
                .Where(process => char.IsAsciiDigit(Path.GetFileName(process)[0]) && OurUnit().IsMatch(TextOf($"{process}/cgroup")))
                .SelectMany(process => Code().Matches(TextOf($"{process}/maps")))
                .Select(line => (Path: line.Groups["path"].Value, line.Groups["deleted"].Success))
                .Where(file => !file.Path.Contains("/ballast", StringComparison.Ordinal))
                .Distinct()
                .OrderBy(file => file.Path, StringComparer.Ordinal),
        ];

    private static string TextOf(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return ""; // The process has just ended.
        }
    }

    [GeneratedRegex(@"\.slice/(kubelet|containerd|crio|ballast-[^/\n]+)\.(service|scope)$", RegexOptions.Multiline)]
    private static partial Regex OurUnit();

    [GeneratedRegex(@"^\S+ ..x. \S+ \S+ \S+ +(?<path>/(usr|opt|s?bin|lib\w*)/.+?)(?<deleted> \(deleted\))?$", RegexOptions.Multiline)]
    private static partial Regex Code();
}
