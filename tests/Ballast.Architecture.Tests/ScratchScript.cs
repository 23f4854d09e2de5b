using System.Diagnostics;

namespace Ballast.Architecture.Tests;

/// <summary>Runs a shell script in an empty folder. <c>$0</c> is the repository, and <c>$BUILT_AS</c> Debug or Release.</summary>
internal static class ScratchScript
{
    public static async Task<(string Output, int Code)> RunAsync(string script)
    {
        const string Prelude = "exec 2>&1; root=$(mktemp -d); trap 'rm -rf $root' EXIT; cd $root\n";
        using var shell = Process.Start(
            new ProcessStartInfo("timeout", ["300", "bash", "-ec", Prelude + script, Repository.Root.FullName])
            {
                RedirectStandardOutput = true,
                Environment = { ["BUILT_AS"] = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name },
            }
        )!;
        var output = await shell.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await shell.WaitForExitAsync(TestContext.Current.CancellationToken);
        return (output, shell.ExitCode);
    }
}
