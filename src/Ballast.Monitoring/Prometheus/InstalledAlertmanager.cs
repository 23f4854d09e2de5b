using System.Text.RegularExpressions;
using Ballast.ComponentBase.Processes;

namespace Ballast.Monitoring.Prometheus;

/// <summary>This machine's Alertmanager, of whatever version.</summary>
public static partial class InstalledAlertmanager
{
    public const string Package = "prometheus-alertmanager";

    /// <summary>Debian and SUSE rename upstream's program. If there are both, that beside amtool counts: it may be an archive's.</summary>
    internal static string? Program =>
        new[] { InstalledPrograms.Find(Package), InstalledPrograms.Find("alertmanager") }
            .OfType<string>()
            .OrderBy(program => Path.GetDirectoryName(program) != Path.GetDirectoryName(InstalledPrograms.Find("amtool")))
            .FirstOrDefault();

    /// <returns>Why it cannot run with this configuration; null if it can.</returns>
    public static async Task<string?> RefusalAsync(string configuration, CancellationToken cancel)
    {
        if (Program is not { } program || InstalledPrograms.Find("amtool") is not { } amtool)
            return "monitoring needs the programs alertmanager and amtool: put both into /usr/local/bin";
        var help = await new ProcessSpec(program, "--help").RunAsync(cancel);
        if (!(help.Output + help.Error).Contains("--cluster.tls-config", StringComparison.Ordinal))
            return $"{program} cannot protect its gossip: give --archives a folder with version 0.24 or later";
        var check = await new ProcessSpec(amtool, "check-config", "/dev/stdin") { Input = configuration }.RunAsync(cancel);
        if (check.ExitCode == 0)
            return null;
        var reason = check.Output.Split("FAILED:", 2) is [_, var said] ? said : check.Failure!;
        return $"Alertmanager refuses its configuration: {Quoted().Replace(reason.Trim(), "<redacted>").ReplaceLineEndings(" ")}";
    }

    /// <summary>Its errors quote the values that they are about.</summary>
    [GeneratedRegex("""["`].*["`]|\S+://\S+""")]
    private static partial Regex Quoted();
}
