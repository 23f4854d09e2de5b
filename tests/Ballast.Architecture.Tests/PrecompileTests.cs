using System.Diagnostics;

namespace Ballast.Architecture.Tests;

/// <summary>The cache of <c>eng/precompile</c>, with a compiler that only marks its input. Stale code would go unnoticed.</summary>
public sealed class PrecompileTests : IDisposable
{
    private const string Compiler = """
        #!/bin/sh
        for input; do [ "$last" != --out ] || out=$input; last=$input; done
        { printf 'compiled '; cat "$input"; } >"$(dirname "$out")/$input"
        echo "$input" >>../compiled
        ! grep -q broken "$input"
        """;

    private readonly string _root = Directory.CreateTempSubdirectory("ballast-precompile-").FullName;

    [Fact]
    public async Task Only_what_has_changed_is_compiled_again()
    {
        string[] all = ["YamlDotNet.dll", "ballast.dll", "Ballast.Cel.dll"];
        Assert.Equal(all, await PublishAsync(library: "1", own: "1"));
        Assert.Equal(["Ballast.Cel.dll"], await PublishAsync(library: "1", own: "2"));
        Assert.Empty(await PublishAsync(library: "1", own: "1"));
        Assert.Equal("compiled 1", File.ReadAllText($"{_root}/program/Ballast.Cel.dll"));
        Assert.Equal(all, await PublishAsync(library: "2", own: "1"));
    }

    [Fact]
    public async Task What_a_failed_compiler_wrote_is_not_kept()
    {
        await PublishAsync(library: "1", own: "broken", exitCode: 1);
        Assert.Equal(["Ballast.Cel.dll"], await PublishAsync(library: "1", own: "broken", exitCode: 1));
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    /// <returns>What was compiled.</returns>
    private async Task<string[]> PublishAsync(string library, string own, int exitCode = 0)
    {
        var program = Directory.CreateDirectory($"{_root}/program").FullName;
        File.WriteAllText($"{program}/YamlDotNet.dll", library);
        File.WriteAllText($"{program}/ballast.dll", "");
        File.WriteAllText($"{program}/Ballast.Cel.dll", own);
        File.WriteAllText($"{_root}/compiled", "");
        File.WriteAllText($"{_root}/compiler", Compiler);
        File.SetUnixFileMode($"{_root}/compiler", UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);

        var start = new ProcessStartInfo($"{Repository.Root.FullName}/eng/precompile", [program, $"{_root}/compiler"]);
        start.Environment["XDG_CACHE_HOME"] = _root;
        using var script = Process.Start(start)!;
        await script.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(exitCode, script.ExitCode);
        return File.ReadAllLines($"{_root}/compiled");
    }
}
