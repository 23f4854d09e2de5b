using System.Text.Json.Nodes;

namespace Ballast.Architecture.Tests;

/// <summary>The scripts that list and audit what a program was built from, on a made-up native program and NuGet cache.</summary>
public sealed class SbomTests
{
    private const string Build = """
        mkdir -p eng bin program src/Ballast out/sysroot/conda-meta
        cp "$0"/eng/{components,notices,audit} eng
        touch out/sysroot/conda-meta/sysroot_linux-64-2.28-h4_9.json
        package() {
          folder=$PWD/cache/${1,,}/$2; mkdir -p $folder
          printf '<id>%s</id>\n<authors>A</authors>\n<license type="expression">MIT</license>\n' $1 >$folder/a.nuspec
          echo "\"contentHash\": \"$1$2==\"," >$folder/.nupkg.metadata; echo AAEC >$folder/a.nupkg.sha512
        }
        reference() { package $1 $2; echo "-r:$folder/lib/a.dll" >>program/ballast.ilc.rsp; }
        reference Cronos 1.0.0
        reference Microsoft.NETCore.App.Runtime.NativeAOT.linux-x64 10.0.1
        package runtime.linux-x64.Microsoft.DotNet.ILCompiler 10.0.1
        echo '"contentHash": "Cronos1.0.0=="' >src/Ballast/packages.lock.json; echo 1.2.0 >program/VERSION
        cat >bin/dotnet <<'END'
        #!/bin/sh
        case $1 in
          nuget) echo "global-packages: $HOME/cache/" ;;
          --version) echo 10.0.100 ;;
          msbuild) echo 10.0.2 ;;
          list) ! found=$(grep -shE "$VULNERABLE" "$2") || echo "It has the following vulnerable packages $found" ;;
        esac
        END
        printf '#!/bin/sh\necho 12.2\n' | tee bin/gcc >bin/ld
        chmod +x bin/*; export PATH=$PWD/bin:$PATH HOME=$PWD

        """;

    [Fact]
    public async Task It_names_what_the_compiler_was_given_and_the_compiler()
    {
        var sbom = JsonNode.Parse((await ScratchScript.RunAsync($"{Build}eng/notices program .; cat sbom.cdx.json")).Output)!;

        Assert.Equal(["Cronos", "Microsoft.NETCore.App.Runtime.NativeAOT.linux-x64", "glibc", "libgcc"], NamesIn(sbom));
        Assert.Equal(
            ["runtime.linux-x64.Microsoft.DotNet.ILCompiler", "gcc", "binutils", ".NET SDK"],
            NamesIn(sbom["metadata"]!["tools"]!)
        );
    }

    [Fact]
    public async Task A_package_that_the_lock_file_lacks_fails_the_build()
    {
        var result = await ScratchScript.RunAsync($"{Build}reference Cronos 1.0.1; eng/notices program .");

        Assert.Equal(("eng/components: the program has cronos/1.0.1, which is not in src/Ballast/packages.lock.json\n", 1), result);
    }

    [Theory]
    [InlineData("Newtonsoft", "sbom.cdx.json", 0)]
    [InlineData("Newtonsoft|Cronos", "sbom.cdx.json", 1)]
    [InlineData("Newtonsoft|Runtime.linux-x64.*10.0.1", "sbom.cdx.json", 1)]
    [InlineData("Newtonsoft|Runtime.linux-x64.*10.0.1", "", 0)]
    [InlineData("Newtonsoft|Runtime.linux-x64.*10.0.2", "", 1)]
    [InlineData("Nothing", "", 2)]
    [InlineData("Newtonsoft", "program/VERSION", 2)]
    public async Task The_audit_includes_the_runtime(string vulnerable, string sbom, int code) =>
        Assert.Equal(
            code,
            (await ScratchScript.RunAsync($"{Build}eng/notices program .; VULNERABLE='{vulnerable}' eng/audit {sbom}")).Code
        );

    private static IEnumerable<string> NamesIn(JsonNode list) => list["components"]!.AsArray().Select(component => $"{component!["name"]}");
}
