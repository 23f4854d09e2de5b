using System.Text.RegularExpressions;

namespace Ballast.Architecture.Tests;

/// <summary><c>eng/test</c> in a small repository, with a script in place of <c>dotnet</c> for all but <c>eng/TestReport</c>.</summary>
public sealed class TestScriptTests
{
    /// <summary>Each run has four tests: one is skipped, and one has the result <c>$RESULT</c>. The console says nonsense.</summary>
    private const string Checkout = """
        mkdir -p eng bin docs src/Ballast.{Cel,Etcd} tests/Ballast.{Architecture,Cel,Etcd,Integration}.Tests
        cp "$0"/eng/{test,progress,changed-files,changed-projects,changed-clusters} eng
        printf '#!/bin/sh\n' | tee eng/{build,samples,conda-programs} >eng/s3-server; chmod +x eng/*
        printf 'Etcd/Old Nothing/: FirstTests\n    SecondTests\nCel/: ThirdTests\n' >eng/cluster-tests
        echo old >src/Ballast.Etcd/Old.cs
        echo 'class PoolTests;' >tests/Ballast.Etcd.Tests/PoolTests.cs
        printf 'out\nruns\n' >.gitignore
        export REPOSITORY=$0 DOTNET=$(command -v dotnet)
        cat >bin/dotnet <<'END'
        #!/bin/bash
        case "$*" in
          *TestReport.dll*) exec "$DOTNET" "$REPOSITORY/${1/Release/$BUILT_AS}" "${@:2}" ;;
          *install-packages*) shift; echo "$*"; exit ;;
          *"-list classes"*"-trait Shares=OneCluster") echo Ballast.Integration.Tests.SharedTests; exit ;;
          *"-list classes"*"-trait Shares="*) exit ;;
          *"-list classes"*Smoke) echo Ballast.Integration.Tests.FirstTests; exit ;;
          *"-list classes"*) printf 'Ballast.Integration.Tests.%s\n' FirstTests SecondTests; exit ;;
          *.Tests.dll*) echo "$*" >>runs ;;
          *) echo "$*" >>out/builds; exit 0 ;;
        esac
        mkdir -p "$TEST_LOGS"; touch "$TEST_LOGS/kubelet.log"
        echo "  Other.Test [FAIL] Total: 9, Failed: 9"
        [ "${RESULT:=Pass}" != Crash ] || { echo '<assemblies><assem' >"$5"; exit 134; }
        echo "<assemblies><assembly time='8'><errors>$ERROR</errors><collection>
          <test name='A' result='Pass' time='6'/><test name='B' result='Pass' time='1'/><test name='C' result='NotRun'/>
          <test name='D' result='Skip'><reason>no root</reason></test>
          <test name='Some.Test' result='$RESULT'><failure><message>1 &lt; 2</message></failure></test>
          </collection></assembly></assemblies>" >"$5"
        [ "$RESULT$ERROR" = Pass ]
        END
        chmod +x bin/dotnet
        export PATH=$PWD/bin:$PATH SEED=7 GIT_CONFIG_GLOBAL=/dev/null
        unset $(git rev-parse --local-env-vars)
        commit() { git add -A; git -c user.name=test -c user.email=test@example.com commit -qm change; }
        git init -qb main; commit

        """;

    [Theory]
    [InlineData("touch docs/page.md", "--changed", "Architecture Commands")]
    [InlineData("touch 'src/Ballast.Cel/Grüße 2.cs'", "--changed", "Architecture Cel Commands")]
    [InlineData("git mv src/Ballast.Etcd/Old.cs src/Ballast.Cel", "--changed", "Architecture Cel Commands Etcd")]
    [InlineData("rm src/Ballast.Etcd/Old.cs; commit", "--changed", "Architecture Commands")]
    [InlineData("rm src/Ballast.Etcd/Old.cs; commit", "--changed HEAD~1", "Architecture Commands Etcd")]
    [InlineData("touch tests/Ballast.Cel.Tests/Ballast.Cel.Tests.csproj", "--changed", "Architecture Cel Commands")]
    [InlineData("touch Directory.Build.props", "--changed", "Architecture Cel Commands Etcd")]
    [InlineData("true", "--project Cel", "Cel")]
    public async Task Only_what_is_chosen_is_run_and_installed(string edit, string arguments, string runs)
    {
        var (output, code) = await ScratchScript.RunAsync($"{Checkout}{edit}; eng/test {arguments}");

        var ran = RunsIn(output);
        Assert.Equal((runs, 0), (string.Join(' ', ran), code));
        var installed = Regex.Match(output, "install-packages (.*)").Groups[1].Value;
        var etcd = ran.Contains("Etcd") ? "etcd-client etcd-server " : "";
        Assert.Equal(ran.Contains("Architecture") ? $"{etcd}shellcheck" : "", installed);
        string[] all = ["Architecture", "Cel", "Etcd", "Samples"];
        Assert.Contains($"Left out: {string.Join(", ", all.Except(ran))}.", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "Architecture Cel Commands Etcd FirstTests OneCluster Samples", 2)]
    [InlineData("--clusters", "Commands FirstTests OneCluster SecondTests", 0)]
    [InlineData("--clusters --part 1/2", "OneCluster SecondTests", 0)]
    [InlineData("--clusters --part 2/2", "Commands FirstTests", 0)]
    public async Task Only_smoke_tests_start_clusters_unless_all_are_asked_for(string arguments, string runs, int smokeRuns)
    {
        var (output, code) = await ScratchScript.RunAsync($"{Checkout}eng/test {arguments}; cat runs");

        Assert.Equal((runs, 0), (string.Join(' ', RunsIn(output)), code));
        Assert.Equal(smokeRuns, Regex.Count(output, "-trait Category=Smoke"));
    }

    [Theory]
    [InlineData("touch docs/page.md", "")]
    [InlineData("echo new >src/Ballast.Etcd/Old.cs", "FirstTests SecondTests")]
    [InlineData("touch src/Ballast.Etcd/New.cs src/Ballast.Cel/New.cs", "ThirdTests")]
    [InlineData("touch tests/Ballast.Integration.Tests/{Second,OnlyLong}Tests.cs", "SecondTests")]
    public async Task A_change_names_the_cluster_tests_that_it_touches(string edit, string classes)
    {
        var (output, _) = await ScratchScript.RunAsync($"{Checkout}{edit}; eng/test --changed");

        Assert.Equal(classes, Regex.Match(output, "ballast test --clusters (.*)").Groups[1].Value);
    }

    [Theory]
    [InlineData("./ballast test", false)]
    [InlineData("./ballast test --project Cel", false)]
    [InlineData("./ballast test --changed", true)]
    [InlineData("bash .ci/run", true)]
    public async Task Only_CI_and_the_check_before_a_commit_run_the_analyzers(string command, bool analyzes)
    {
        var (output, _) = await ScratchScript.RunAsync(
            $"{Checkout}cp -r $0/ballast $0/.ci .; {command} >/dev/null 2>&1; head -1 out/builds"
        );

        Assert.StartsWith("build ", output, StringComparison.Ordinal);
        Assert.Equal(!analyzes, output.Contains("RunAnalyzers=false", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_named_test_gets_the_programs_of_its_project()
    {
        var (output, code) = await ScratchScript.RunAsync($"{Checkout}eng/test PoolTests");

        Assert.Contains("install-packages etcd-client etcd-server\n", output, StringComparison.Ordinal);
        Assert.Equal(0, code);
    }

    [Theory]
    [InlineData("--changed mian", "\"mian\" is not a revision")]
    [InlineData("--changed --project Cel", "--changed chooses the tests itself")]
    [InlineData("--clusters --quick", "--clusters does not go with")]
    [InlineData("--clusters --part 3/2", "--part needs a value like 1/2")]
    [InlineData("--part 1/2", "--part divides the runs of --clusters")]
    public async Task A_wrong_choice_is_refused(string arguments, string sentence)
    {
        var (output, code) = await ScratchScript.RunAsync($"{Checkout}eng/test {arguments}");

        Assert.StartsWith($"ballast test: {sentence}", output, StringComparison.Ordinal);
        Assert.Equal(2, code);
    }

    [Theory]
    [InlineData("Pass", 0)]
    [InlineData("Fail", 1)]
    public async Task Only_a_failed_run_keeps_its_logs_and_says_what_the_machine_waited_for(string result, int times)
    {
        const string Pressure = """
            mkdir pressure; echo 'some avg10=0.00 total=5000000' | tee pressure/io >pressure/cpu
            sed -i 's#/proc/pressure#pressure#' eng/test
            echo 'some avg10=9.00 total=95000000' >stalled
            sed -i 's#^mkdir#cp stalled pressure/io; &#' bin/dotnet

            """;

        var (output, _) = await ScratchScript.RunAsync($"{Checkout}{Pressure}RESULT={result} eng/test --project Cel || true; find out");

        Assert.Equal(times, Regex.Count(output, "waited 90 s for I/O and 0 s for a processor"));
        Assert.Equal(times, Regex.Count(output, "Ballast.Cel.Tests.logs/kubelet.log"));
    }

    [Theory]
    [InlineData("RESULT=Fail", "  failed: Some.Test\n    1 < 2\n", "2 passed, 1 failed, 1 skipped")]
    [InlineData("RESULT=Crash", "exited with code 134 and no result", "0 passed, 1 failed, 0 skipped")]
    [InlineData("ERROR='<error type=\"fixture-cleanup\" name=\"F\"/>'", "  failed: fixture-cleanup F\n", "3 passed, 1 failed, 1 skipped")]
    public async Task A_failure_is_read_from_the_report_and_never_run_again(string fault, string words, string sum)
    {
        var (output, _) = await ScratchScript.RunAsync($"{Checkout}{fault} eng/test --project Cel || echo $? $(wc -l <runs)");

        Assert.Contains(words, output, StringComparison.Ordinal);
        Assert.EndsWith($"To repeat the random choices: SEED=7\n{sum}\n1 1\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Slow_tests_are_listed()
    {
        var (output, _) = await ScratchScript.RunAsync($"{Checkout}eng/test --project Cel >/dev/null 2>&1; cat out/tests/slow.txt");

        Assert.Equal("    6 s  A\n", output);
    }

    [Fact]
    public async Task A_build_names_the_projects_that_take_a_while_and_its_errors()
    {
        var (output, code) = await ScratchScript.RunAsync(
            """
            "$0"/eng/progress log sh -c 'echo restored; sleep 3; echo "  Slow -> a.dll"; echo "a.cs: error CS1: wrong"; exit 7'
            """
        );

        Assert.Matches(@"^  \d:\d\d Slow\na.cs: error CS1: wrong\nThe build failed. Its whole output is in log.\n$", output);
        Assert.Equal(7, code);
    }

    private static List<string> RunsIn(string output) =>
        [.. Regex.Matches(output, @"(\w+)(?:\.Tests)?: 3 passed").Select(run => run.Groups[1].Value).Order()];
}
