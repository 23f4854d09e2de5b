using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.Discovery;

/// <summary>
/// <c>/version</c>. Unlike upstream's it names the emulated version throughout, since Helm and others go by <c>gitVersion</c>.
/// </summary>
internal static class VersionDocument
{
    public static JsonObject Of(KubernetesVersion version) =>
        new()
        {
            ["major"] = "1",
            ["minor"] = $"{version.Minor}",
            ["emulationMajor"] = "1",
            ["emulationMinor"] = $"{version.Minor}",
            ["minCompatibilityMajor"] = "1",
            ["minCompatibilityMinor"] = $"{version.Minor - 1}",
            ["gitVersion"] = version.GitVersion,
            ["gitCommit"] = "",
            ["gitTreeState"] = "clean",
            ["buildDate"] = File.GetLastWriteTimeUtc(Environment.ProcessPath!)
                .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", System.Globalization.CultureInfo.InvariantCulture),
            // The field says what runs the server; there is no Go here.
            ["goVersion"] = $"dotnet{Environment.Version}",
            ["compiler"] = "dotnet",
            ["platform"] = "linux/" + (RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? "arm64" : "amd64"),
        };
}
