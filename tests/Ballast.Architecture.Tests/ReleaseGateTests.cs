using System.Text.RegularExpressions;

namespace Ballast.Architecture.Tests;

/// <summary><c>eng/release</c>, with a script in place of <c>eng/test</c> whose arguments are its report and its exit code.</summary>
public sealed partial class ReleaseGateTests
{
    private const string Checkout = """
        mkdir -p eng src/Ballast.{Cel,Etcd} tests out
        cp "$0"/eng/{release,run-shard,program-paths,unpack} eng
        cat >eng/test <<'END'
        #!/bin/sh
        mkdir -p out/tests; echo "ran $* on ${BALLAST_PACKAGE:-the checkout}; 99 passed, 0 failed"; eval "$MEANWHILE"
        echo "<assemblies><assembly errors=\"0\" failed=\"$2\" passed=\"$1\" skipped=\"$3\"/></assemblies>" >out/tests/a.xml; exit $4
        END
        chmod +x eng/test
        cat >eng/release-shards <<'END'
        [release set]
        drills tests 2 0 0 0
        suite tests 1 0 0 0
          needs: SUITE
        [others]
        etcd checkout 1 0 0 0
          QuorumTests
          covers: Etcd/
        END
        echo old | tee src/Ballast.Cel/A.cs >src/Ballast.Etcd/A.cs; echo 'class QuorumTests;' >tests/QuorumTests.cs; echo out >.gitignore
        export GIT_CONFIG_GLOBAL=/dev/null SUITE=there; unset BALLAST_PACKAGE $(git rev-parse --local-env-vars)
        commit() { git add -A; git -c user.name=test -c user.email=test@example.com commit -qm change; }
        shard() { echo "$*" >>eng/release-shards; commit; }
        package() {
          mkdir -p out/$1/share; echo 1.2.0-g$(git rev-parse --short=8 HEAD) >out/$1/VERSION; install /dev/null out/$1/ballast
          [ -z "$2" ] || touch out/$1/$2
          tar -czf out/$1.tar.gz -C out $1; export BALLAST_PACKAGE=$PWD/out/$1.tar.gz
        }
        git init -qb main; commit

        """;

    private static readonly string Shards = File.ReadAllText(Path.Combine(Repository.Root.FullName, "eng/release-shards"));

    [Theory]
    [InlineData("true", "")]
    [InlineData("touch README.md", "")]
    [InlineData("echo new >src/Ballast.Cel/A.cs", "drills: the program has changed, suite: the program has changed")]
    [InlineData(
        "git rm -q src/Ballast.Etcd/A.cs",
        "drills: the program has changed, suite: the program has changed, etcd: what it covers has changed"
    )]
    [InlineData(
        "echo >>tests/QuorumTests.cs",
        "drills: its tests have changed, suite: its tests have changed, etcd: its tests have changed"
    )]
    [InlineData("touch tests/OtherTests.cs", "drills: its tests have changed, suite: its tests have changed")] // They name no test.
    [InlineData("echo '  OtherTests' >>eng/release-shards", "etcd: its tests have changed")]
    [InlineData("package b", "drills: it tested another package, suite: it tested another package")]
    [InlineData("package b; SUITE=", "drills: it tested another package")]
    [InlineData("BALLAST_PACKAGE= eng/release drills", "drills: it did not test a native package")]
    [InlineData(
        "package b ballast.dll; eng/release drills suite; SUITE=",
        "drills: it did not test a native package, suite: it did not test a native package"
    )]
    [InlineData("sed -i 's/^commit.*/commit: 12345678/' tests/release-results/etcd.yaml", "etcd: this clone lacks its commit")]
    public async Task A_result_holds_until_what_it_tested_changes(string change, string due)
    {
        var (output, code) = await ScratchScript.RunAsync($"{Checkout}package a; eng/release; {change}; commit; eng/release --check");

        var reasons = Regex.Matches(output, @"(\w+) is due(.*)").Select(line => $"{line.Groups[1]}{line.Groups[2]}");
        Assert.Equal((due, due.Length == 0 ? 0 : 1), (string.Join(", ", reasons), code));
    }

    [Fact]
    public async Task A_result_is_as_far_behind_as_its_package_even_if_its_tests_were_newer()
    {
        var (output, _) = await ScratchScript.RunAsync(
            $"{Checkout}package a; touch src/B.cs src/C.cs; commit; eng/release drills etcd; eng/release --list | tr -s ' '"
        );

        Assert.Matches(@"\ndrills release passed native 1.2.0-g\w{8} \w{8} 2 the program has changed\n", output);
        Assert.Matches(@"\nsuite release - - - - it has not passed\netcd passed \w{8} - 0 \n", output);
    }

    [Fact]
    public async Task The_list_tells_two_builds_of_one_commit_apart()
    {
        var (output, _) = await ScratchScript.RunAsync(
            $"{Checkout}package a; eng/release drills; package b; eng/release suite; eng/release --list | tr -s ' '"
        );

        Assert.Matches(@"\ndrills release passed native (\S+) (\w{8}) 0 .*\nsuite release passed native \1 (?!\2)\w{8} 0 ", output);
    }

    [Theory]
    [InlineData("3 1 0 1", "failed")]
    [InlineData("4 0 1 0", "unproven")]
    [InlineData("5 0 0 1", "failed")]
    [InlineData("0 0 0 0", "failed")]
    public async Task It_believes_only_the_reports(string report, string result)
    {
        var (output, _) = await ScratchScript.RunAsync(
            $"{Checkout}shard bad tests {report}; eng/release bad || head -n 1 tests/release-results/bad.yaml"
        );

        Assert.EndsWith($"\nresult: {result}\n", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("package a; eng/release --set", "/out/a.tar.gz; 99 passed, 0 failed\nsuite: passed.", 0)]
    [InlineData("package a; eng/release >/dev/null; echo again; eng/release", "again\nShards that are due: 0 of 3", 0)]
    [InlineData("package a; eng/release etcd", "ran 1 0 0 0 QuorumTests on the checkout", 0)]
    [InlineData("package a; SUITE= eng/release --set", "suite is left out: it needs SUITE\nsuite is due", 1)]
    [InlineData("SUITE= eng/release suite", "suite is left out", 1)]
    [InlineData("SUITE= eng/release --names 2>/dev/null", """["drills","etcd"]""", 0)]
    [InlineData("eng/release --names --set", """["drills","suite"]""", 0)]
    [InlineData("eng/release --set", "set BALLAST_PACKAGE", 2)]
    [InlineData("eng/release", "drills is due: it did not test a native package", 1)]
    [InlineData("shard skips tests 4 0 1 0; eng/release --allow-unproven skips", "skips: unproven", 0)]
    [InlineData("shard bad tests 3 1 0 1; eng/release --allow-unproven bad", "bad: failed", 1)]
    [InlineData("package a; SUITE= eng/release --allow-unproven", "suite is due", 0)]
    [InlineData("eng/release drils", "there is no shard \"drils\"", 2)]
    [InlineData("touch New.cs; eng/release drills", "the work tree has changes", 2)]
    [InlineData("rm -r .git/objects; GIT_CEILING_DIRECTORIES=${PWD%/*} eng/release drills", "git cannot read this checkout", 2)]
    [InlineData("MEANWHILE='touch New.cs' eng/release drills", "changed while drills ran", 2)]
    [InlineData("package a share/UNCOMMITTED; eng/release drills", "built with uncommitted changes", 2)]
    public async Task It_runs_what_is_chosen_and_only_on_a_commit(string command, string words, int code)
    {
        var result = await ScratchScript.RunAsync(Checkout + command);

        Assert.Contains(words, result.Output, StringComparison.Ordinal);
        Assert.Equal(code, result.Code);
    }

    [Fact]
    public void Every_result_is_of_a_shard() =>
        Repository.AssertNone(
            from file in new DirectoryInfo(Path.Combine(Repository.Root.FullName, "tests/release-results")).GetFiles()
            where !Shards.Contains($"\n{Path.GetFileNameWithoutExtension(file.Name)} ", StringComparison.Ordinal)
            select $"{Repository.RelativePath(file)} is of no shard"
        );

    [Fact]
    public void Every_shard_outside_the_release_set_covers_something() =>
        Repository.AssertNone(
            from shard in Regex.Matches(Shards[Shards.IndexOf("[others]", StringComparison.Ordinal)..], @"(?m)^([a-z]\S*).*(\n .*)*")
            where !shard.Value.Contains(" covers: ", StringComparison.Ordinal)
            select $"{shard.Groups[1]} would never be due again: give it a line \"covers:\""
        );

    [Fact]
    public void What_shards_cover_exists()
    {
        var sources = Repository
            .Files(Repository.Root)
            .Select(file => Regex.Replace(Repository.RelativePath(file), @"^src/(Ballast\.)?", ""))
            .Append("everything")
            .ToList();
        Repository.AssertNone(
            from line in Regex.Matches(Shards, "(?m)(?<=^ +covers: ).*")
            from prefix in line.Value.Split(' ')
            where !sources.Exists(source => source.StartsWith(prefix, StringComparison.Ordinal))
            select $"eng/release-shards covers {prefix}, which is not there"
        );
    }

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
