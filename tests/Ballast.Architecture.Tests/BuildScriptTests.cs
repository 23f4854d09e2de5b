using System.Diagnostics;

namespace Ballast.Architecture.Tests;

public sealed class BuildScriptTests
{
    /// <summary>Its program prints how it was built.</summary>
    private const string Checkout = """
        mkdir eng src bin; touch Directory.Build.props global.json
        cp "$0"/eng/{build,progress} eng
        sed "s#/etc/kubernetes#$PWD/kubernetes#" "$0/ballast" >ballast
        cat >bin/dotnet <<'END'
        #!/bin/sh
        case "$*" in *Precompile=false*) kind=quick ;; *) kind=precompiled ;; esac
        mkdir "$6"; printf '#!/bin/sh\necho %s\n' $kind >"$6/ballast"; chmod +x "$6/ballast"
        END
        chmod +x ballast bin/dotnet; PATH=$PWD/bin:$PATH
        ballast() { ./ballast "$@" 2>/dev/null; }

        """;

    [Theory]
    [InlineData("ballast up -f a.yaml; ballast status; ballast etcd health; ballast apply --help", "quick quick quick quick")]
    [InlineData("ballast up; ballast apply -f a.yaml; ballast up", "quick precompiled precompiled")]
    [InlineData("ballast up; ballast drill --all", "quick precompiled")]
    [InlineData("ballast up; ballast etcd init", "quick precompiled")]
    [InlineData("ballast up; ballast upgrade rehearse -f a.yaml", "quick precompiled")]
    [InlineData("ballast upgrade apply; mkdir kubernetes; ballast upgrade apply", "quick precompiled")]
    [InlineData("ballast init; touch -d tomorrow src/new; ballast up; out/ballast/ballast", "precompiled quick precompiled")]
    public async Task Only_what_stays_off_machines_gets_the_quick_build(string commands, string builds)
    {
        var (output, code) = await ScratchScript.RunAsync(Checkout + commands);

        Assert.Equal((builds, 0), (output.ReplaceLineEndings(" ").Trim(), code));
    }

    [Theory]
    [InlineData("true", 1)]
    [InlineData("ballast up", 1)]
    [InlineData("ballast init", 0)]
    [InlineData("touch src/a; ballast init; touch -d tomorrow src/a", 1)]
    [InlineData("touch src/a; ballast init; rm src/a", 1)]
    public async Task A_check_accepts_only_a_precompiled_build_of_the_latest_sources(string commands, int code)
    {
        var result = await ScratchScript.RunAsync($"{Checkout}unset BALLAST_PACKAGE; {commands}; eng/build --check");

        Assert.Equal((code, code == 1), (result.Code, result.Output.Contains("run eng/build first", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("eng/publish v1.2.0 dist", @"^release create v1.2.0 .* --notes new \S+/SHA256SUMS \S+/ballast.deb$")]
    [InlineData("eng/publish v1.3.0 dist", "^eng/publish: .* its tag must be v1.2.0, and not v1.3.0$")]
    [InlineData("echo >>dist/ballast.deb; eng/publish v1.2.0 dist", "did NOT match$")]
    public async Task A_release_is_published_only_whole_and_under_its_own_version(string command, string printed)
    {
        const string Packaged = """
            mkdir eng bin dist; cp "$0/eng/publish" eng; printf '#!/bin/sh\necho "$@"' >bin/gh; chmod +x bin/gh
            export PATH=$PWD/bin:$PATH LC_ALL=C
            echo '<Version>1.2.0</Version>' >Directory.Build.props; printf '## 1.2.0\nnew\n## 1.1.0\nold\n' >CHANGELOG.md
            (cd dist; touch ballast.deb; sha256sum ballast.deb >SHA256SUMS)

            """;

        Assert.Matches(printed, (await ScratchScript.RunAsync(Packaged + command)).Output);
    }

    [Theory]
    [InlineData(true, 0, "")]
    [InlineData(false, 1, "nothing is built yet")]
    public async Task Who_cannot_write_runs_what_another_user_built(bool built, int code, string sentence)
    {
        const UnixFileMode readOnly =
            UnixFileMode.UserRead
            | UnixFileMode.UserExecute
            | UnixFileMode.GroupRead
            | UnixFileMode.GroupExecute
            | UnixFileMode.OtherRead
            | UnixFileMode.OtherExecute;
        var root = Directory.CreateTempSubdirectory("ballast-build-");
        try
        {
            var script = Path.Combine(root.CreateSubdirectory("eng").FullName, "build");
            File.Copy(Path.Combine(Repository.Root.FullName, "eng", "build"), script);
            var output = root.CreateSubdirectory("out");
            if (built)
                await File.WriteAllTextAsync(
                    Path.Combine(output.CreateSubdirectory("ballast").FullName, ".complete"),
                    "",
                    TestContext.Current.CancellationToken
                );
            output.UnixFileMode = readOnly;
            root.UnixFileMode = readOnly;

            // Nothing is read-only for root.
            string[] command = Environment.IsPrivilegedProcess
                ? ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "sh", script]
                : ["sh", script];
            using var build = Process.Start(new ProcessStartInfo(command[0], command[1..]) { RedirectStandardError = true })!;
            var error = await build.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
            await build.WaitForExitAsync(TestContext.Current.CancellationToken);
            Assert.Equal(code, build.ExitCode);
            Assert.Contains(sentence, error, StringComparison.Ordinal);
            Assert.Equal(sentence.Length == 0, error.Length == 0);
        }
        finally
        {
            root.UnixFileMode = readOnly | UnixFileMode.UserWrite;
            new DirectoryInfo(Path.Combine(root.FullName, "out")).UnixFileMode = readOnly | UnixFileMode.UserWrite;
            root.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_build_without_analyzers_neither_discards_their_work_nor_hides_an_edit_from_them()
    {
        var (output, _) = await ScratchScript.RunAsync(
            """
            cp "$0/Directory.Build.targets" .
            echo '<Project Sdk="Microsoft.NET.Sdk"><PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup></Project>' >a.csproj
            build() {
              touch before; dotnet msbuild -v:quiet -nologo -nodeReuse:false -p:RunAnalyzers="$@"
              [ obj/Debug/net11.0/a.dll -nt before ] && echo compiled || echo kept
            }
            echo 'class A;' >a.cs; build true -restore; build false; build true
            echo 'class B;' >a.cs; build false; build true
            """
        );
        Assert.Equal("compiled\nkept\nkept\ncompiled\ncompiled\n", output);
    }
}
