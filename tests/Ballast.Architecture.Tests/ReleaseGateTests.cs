using System.Text.RegularExpressions;

namespace Ballast.Architecture.Tests;

/// <summary><c>eng/release</c>, with a script in place of <c>eng/test</c> whose arguments are its report and its exit code.</summary>
public sealed partial class ReleaseGateTests
{
    private const string Checkout = """
        mkdir -p eng docs/internals
        cp "$0"/eng/release eng
        echo '<Version>1.2.0</Version>' >Directory.Build.props
        cat >eng/test <<'END'
        #!/bin/sh
        mkdir -p out/tests; echo "ran $* on ${BALLAST_PACKAGE:-the checkout}; 99 passed, 0 failed"
        echo "<assemblies><assembly errors=\"0\" failed=\"$2\" passed=\"$1\" skipped=\"$3\"/></assemblies>" >out/tests/a.xml; exit $4
        END
        chmod +x eng/test
        printf 'old checkout 1 0 0 0\ndone tests 2 0 0 0\nbad tests 3\n  1 0 1\nskips tests 4 0 1 0\ncrash tests 5 0 0 1\n' >eng/release-shards
        printf '| `%s` | %s | %s | | |\n' old passed 1.1.0 done passed 1.2.0 bad - - skips - - crash - - >docs/internals/release-gate.md
        export GIT_CONFIG_GLOBAL=/dev/null; unset BALLAST_PACKAGE $(git rev-parse --local-env-vars)
        git init -qb main; git add -A; git -c user.name=test -c user.email=test@example.com commit -qm all

        """;

    private static readonly string Shards = File.ReadAllText(Path.Combine(Repository.Root.FullName, "eng/release-shards"));

    [Fact]
    public async Task It_runs_what_is_missing_for_this_version_and_believes_only_the_reports()
    {
        var (output, _) = await ScratchScript.RunAsync($"{Checkout}eng/release >/dev/null || eng/release --list | tr -s ' '");

        string[] rows =
        [
            "old passed: 1",
            "done passed",
            "bad failed: 1 of 4",
            "skips unproven: 1 of 5 skipped",
            "crash failed: it ended without a full report",
        ];
        Assert.Equal(rows, output.Trim().Split('\n'));
    }

    [Theory]
    [InlineData("eng/release done", "ran 2 0 0 0", 0)]
    [InlineData("BALLAST_PACKAGE=/a.deb eng/release old", "on the checkout; 99 passed, 0 failed\nold: passed: 1. ", 0)]
    [InlineData("BALLAST_PACKAGE=/a.deb eng/release old done", "ran 2 0 0 0 on /a.deb", 0)]
    [InlineData("eng/release skips", "unproven", 1)]
    [InlineData("eng/release --allow-unproven skips", "unproven", 0)]
    [InlineData("eng/release --allow-unproven bad", "failed", 1)]
    [InlineData("eng/release --names", """["old","done","bad","skips","crash"]""", 0)]
    [InlineData("eng/release dne", "there is no shard \"dne\"", 2)]
    [InlineData("touch New.cs; eng/release done", "the work tree has changes", 2)]
    public async Task A_named_shard_runs_again_on_a_commit(string command, string words, int code)
    {
        var result = await ScratchScript.RunAsync(Checkout + command);

        Assert.Contains(words, result.Output, StringComparison.Ordinal);
        Assert.Equal(code, result.Code);
    }

    [Fact]
    public void Every_shard_has_its_row() =>
        Assert.Equal(
            Regex.Matches(Shards, @"(?m)^[a-z]\S*").Select(shard => shard.Value),
            Regex
                .Matches(File.ReadAllText(Path.Combine(Repository.Root.FullName, "docs/internals/release-gate.md")), @"(?m)(?<=^\| `)[^`]+")
                .Select(row => row.Value)
        );

    /// <summary>Upstream's tests without a feature label are too many for a shard.</summary>
    [Fact]
    public void Every_long_test_is_in_a_shard()
    {
        var named = Shards.Split(' ', '\n').Append("Tests_without_a_feature").ToHashSet();
        Repository.AssertNone(
            from project in Repository.Projects("tests")
            from source in project.Sources
            from type in source.Text.Split("\n}\n")
            where type.Contains("(\"Category\", \"Long\")", StringComparison.Ordinal)
            where !named.Contains(ClassName().Match(type).Value)
            from test in TestName().Matches(type)
            where !named.Contains(test.Value)
            select $"{project.Name}/{source.Path}: add its class, or {test.Value}, to eng/release-shards"
        );
    }

    [GeneratedRegex(@"(?<=public (async )?(Task|void) )[A-Za-z]+_\w+")]
    private static partial Regex TestName();

    [GeneratedRegex(@"(?<=class )\w+Tests\b")]
    private static partial Regex ClassName();
}
