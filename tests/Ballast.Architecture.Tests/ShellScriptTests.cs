using System.Text.RegularExpressions;

namespace Ballast.Architecture.Tests;

public sealed class ShellScriptTests
{
    [Fact]
    public async Task Shellcheck_has_no_warning()
    {
        const string Check = """
            cd "$0"
            shebang='^#!/(bin/|usr/bin/env )(ba)?sh$'
            tools=$(grep -rlIE --exclude-dir=bin --exclude-dir=obj --exclude='*.cs' "$shebang" ballast .ci eng samples)
            embedded=$(find src -name '*.sh' -not -path '*/bin/*' -not -path '*/obj/*')
            shellcheck --severity=warning --format=gcc $tools $embedded
            """;

        Assert.Equal(("", 0), await ScratchScript.RunAsync(Check));
    }

    /// <summary>A script is read only when it is needed, which may be in the middle of a restore.</summary>
    [Fact]
    public void Each_script_that_is_read_exists_and_gets_all_its_values() =>
        Repository.AssertNone(
            from project in Repository.Projects("src")
            from source in project.Sources
            from Match call in Regex.Matches(source.Text, @"EmbeddedScript\.Read\(\s*typeof\(\w+\),\s*""([^""]+)""")
            let path = Path.Combine(source.File.DirectoryName!, call.Groups[1].Value)
            where !File.Exists(path) || Placeholders(path).Any(name => !source.Text.Contains($"[\"{name}\"]", StringComparison.Ordinal))
            select $"{project.Name}/{source.Path}: {call.Groups[1].Value} is not beside it, or one of its placeholders gets no value"
        );

    private static IEnumerable<string> Placeholders(string script) =>
        Regex.Matches(File.ReadAllText(script), "@([a-z_]+)@").Select(match => match.Groups[1].Value);
}
