using System.Text.RegularExpressions;

namespace Ballast.Architecture.Tests;

public sealed class AdvisoryTableTests
{
    [Fact]
    public void Each_guard_names_tests_that_exist()
    {
        var guarded = File.ReadAllText(Path.Combine(Repository.Root.FullName, "docs/reference/advisories.md")).Split("## Left to")[0];
        var named = Regex
            .Matches(guarded, @"(?m)^\| (?:CVE|no number).*\|(.*)\|$")
            .SelectMany(row => row.Groups[1].Value.Split(','))
            .ToList();
        var declared = Repository
            .Projects("tests")
            .SelectMany(project => project.Sources)
            .SelectMany(
                source => Regex.Matches(source.Text, @"public (?:async Task|Task|void|sealed class) (\w+)"),
                (_, test) => test.Groups[1].Value
            );

        Assert.NotEmpty(named);
        Repository.AssertNone(named.Select(name => name.Trim(' ', '`')).Except(declared).Select(name => $"there is no test \"{name}\""));
    }
}
