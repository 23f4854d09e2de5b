using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>Ballast's <c>.deb</c>.</summary>
internal static class DebianPackage
{
    /// <summary>The one that <c>BALLAST_PACKAGE</c> names, or else this checkout's, built into <paramref name="folder"/>.</summary>
    public static async Task<string> InAsync(string folder, string kind = "--no-native") =>
        Environment.GetEnvironmentVariable("BALLAST_PACKAGE") is { Length: > 0 } given ? given : await BuildAsync(folder, kind);

    public static async Task<string> BuildAsync(string folder, string kind)
    {
        var script = Path.GetFullPath("../../../../../eng/package", AppContext.BaseDirectory);
        var architecture = (await Shell.RunAsync("dpkg", ["--print-architecture"])).MustSucceed().Lines[0];
        string[] arguments = ["--output", folder, "--arch", architecture, "--format", "deb", kind];
        // Clusters run without the public CAs, which a first build needs for its downloads.
        string[] command = ["-u", "SSL_CERT_FILE", "-u", "SSL_CERT_DIR", script, .. arguments];
        (await Shell.RunAsync("env", command, limit: TimeSpan.FromMinutes(15))).MustSucceed();
        return Directory.GetFiles(folder, "*.deb").Single();
    }
}
