using System.Text.RegularExpressions;

namespace Ballast.Architecture.Tests;

/// <summary><c>eng/test</c> in a small repository, with a script in place of <c>dotnet</c>.</summary>
public sealed class TestScriptTests
{
    private const string Checkout = """
        mkdir -p eng bin docs src/Ballast.{Cel,Etcd} tests/Ballast.{Architecture,Cel,Etcd,Integration}.Tests
        cp "$0"/eng/{test,changed-projects} eng
        echo old >src/Ballast.Etcd/Old.cs
        cat >bin/dotnet <<'END'
        #!/bin/sh
        case "$*" in
          *install-packages*) shift; echo "$*"; exit ;;
          *"-trait- Category=$CATEGORY "*) total=0 failed=0 ;;
          *"-method Some.Test") total=1 failed=$ALONE ;;
          *.Tests.dll*) total=4 failed=${FAILED:-0} ;;
          *) exit 0 ;;
        esac
        [ $failed = 0 ] || echo "    Some.Test [FAIL]"
        echo "  Total: $total, Failed: $failed, Skipped: $((total / 4))"; exit $failed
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

        var ran = Regex.Matches(output, @"(\w+)(?:\.Tests)?: 3 passed").Select(run => run.Groups[1].Value).Order().ToList();
        Assert.Equal((runs, 0), (string.Join(' ', ran), code));
        Assert.Equal(ran.Contains("Etcd") ? "etcd-client etcd-server" : "", Regex.Match(output, "install-packages (.*)").Groups[1].Value);
        string[] all = ["Architecture", "Cel", "Etcd", "Integration (whole clusters)", "Samples"];
        Assert.Contains($"Left out: {string.Join(", ", all.Except(ran))}.", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--changed mian", "\"mian\" is not a revision")]
    [InlineData("--changed --project Cel", "--changed chooses the tests itself")]
    public async Task A_wrong_choice_is_refused(string arguments, string sentence)
    {
        var (output, code) = await ScratchScript.RunAsync($"{Checkout}eng/test {arguments}");

        Assert.StartsWith($"ballast test: {sentence}", output, StringComparison.Ordinal);
        Assert.Equal(2, code);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Only_a_failed_run_says_what_the_machine_waited_for(int failed)
    {
        const string Pressure = """
            mkdir pressure; echo 'some avg10=0.00 total=5000000' | tee pressure/io >pressure/cpu
            sed -i 's#/proc/pressure#pressure#' eng/test
            echo 'some avg10=9.00 total=95000000' >stalled
            sed -i 's#total=4#cp stalled pressure/io; &#' bin/dotnet

            """;

        var (output, _) = await ScratchScript.RunAsync($"{Checkout}{Pressure}FAILED={failed} ALONE=0 eng/test --project Cel");

        Assert.Equal(failed, Regex.Count(output, "waited 90 s for I/O and 0 s for a processor"));
    }

    [Theory]
    [InlineData("Other", 0, 0, "flaky: Some.Test\n3 passed, 0 failed, 1 skipped\n")]
    [InlineData("Other", 1, 1, "Skipped: 0\nfailed: Some.Test\nTo repeat the random choices: SEED=7\n2 passed, 1 failed, 1 skipped\n")]
    [InlineData(
        "Correctness",
        0,
        1,
        "Skipped: 1\nfailed: Some.Test\nTo repeat the random choices: SEED=7\n2 passed, 1 failed, 1 skipped\n"
    )]
    public async Task A_failed_test_is_run_again_alone_unless_it_tests_correctness(string category, int failuresAlone, int code, string end)
    {
        var result = await ScratchScript.RunAsync($"{Checkout}FAILED=1 ALONE={failuresAlone} CATEGORY={category} eng/test --project Cel");

        Assert.EndsWith(end, Regex.Replace(result.Output, "Left out: .*\n", ""), StringComparison.Ordinal);
        Assert.Equal(code, result.Code);
    }
}
