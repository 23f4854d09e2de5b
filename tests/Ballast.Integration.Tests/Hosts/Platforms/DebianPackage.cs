using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>Ballast's <c>.deb</c>.</summary>
internal static class DebianPackage
{
    /// <summary>The one that <c>BALLAST_PACKAGE</c> names, or else this checkout's, built into <paramref name="folder"/>.</summary>
    public static async Task<string> InAsync(string folder)
    {
        if (Environment.GetEnvironmentVariable("BALLAST_PACKAGE") is { Length: > 0 } given)
            return given;
        var script = Path.GetFullPath("../../../../../eng/package", AppContext.BaseDirectory);
        var architecture = (await Shell.RunAsync("dpkg", ["--print-architecture"])).MustSucceed().Lines[0];
        string[] arguments = ["--output", folder, "--arch", architecture, "--format", "deb", "--no-native"];
        (await Shell.RunAsync(script, arguments, limit: TimeSpan.FromMinutes(15))).MustSucceed();
        return Directory.GetFiles(folder, "*.deb").Single();
    }
}
