using System.Diagnostics;
using Ballast.Integration.Tests.Documents;

namespace Ballast.Integration.Tests.Clusters;

/// <summary>The program that clusters run: that of <c>BALLAST_PACKAGE</c>, or else the checkout's, which must be up to date.</summary>
internal static class BuiltProgram
{
    private static readonly Lazy<string> Found = new(Find);

    public static string Path => Found.Value;

    private static string Find()
    {
        var root = ConsoleCommand.Root();
        if (Environment.GetEnvironmentVariable("PROGRAM_IS_BUILT") != "1")
            RefuseStaleBuild(root);

        // The link moves with the next build, and its target stays while a process runs from it.
        var link = Environment.GetEnvironmentVariable("BALLAST_PACKAGE") is { Length: > 0 } ? "out/package" : "out/ballast";
        var build = Directory.ResolveLinkTarget($"{root}/{link}", returnFinalTarget: true)!;
        return $"{build.FullName}/ballast";
    }

    /// <summary><c>dotnet test</c> and IDEs compile the assemblies, but do not publish the program.</summary>
    private static void RefuseStaleBuild(string root)
    {
        using var check = Process.Start(new ProcessStartInfo($"{root}/eng/build", ["--check"]) { RedirectStandardError = true })!;
        var refusal = check.StandardError.ReadToEnd();
        check.WaitForExit();
        if (check.ExitCode != 0)
            throw new InvalidOperationException(refusal.Trim());
    }
}
