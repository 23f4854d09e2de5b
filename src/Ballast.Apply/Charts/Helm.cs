using System.Text.RegularExpressions;
using Ballast.Admin;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Charts;

/// <summary>The user's <c>helm</c>. A failure is a <see cref="ClusterException"/> with Helm's own words.</summary>
internal sealed partial class Helm
{
    /// <summary>A Helm that outlived a killed run would work on its release beside that of the next run.</summary>
    private static string EndingWithParent => EmbeddedScript.Read(typeof(Helm), "end-with-parent.sh");

    /// <summary>The first with <c>--take-ownership</c>.</summary>
    private static readonly Version Oldest = new(3, 17);
    private static readonly Version NewestTested = new(4, 2);

    private readonly string _program;

    private Helm(string program) => _program = program;

    /// <summary>Like the manifests, a release takes its fields back from other managers. Helm 3 does that anyway.</summary>
    public IReadOnlyList<string> TakingFields { get; private set; } = [];

    public string? Warning { get; private set; }

    internal static string? WarningAbout(Version version) =>
        version > NewestTested
            ? $"Helm {version} is newer than {NewestTested}, the newest that is tested. Ballast edits Helm's records, so try a change on ballast up first"
            : null;

    public static async Task<Helm> FindAsync(CancellationToken cancel)
    {
        var helm = new Helm(
            InstalledPrograms.Find("helm")
                ?? throw new ClusterException($"helm is not in the PATH of this machine: install Helm {Oldest} or later")
        );
        var said = await helm.RunAsync(["version", "--short"], cancel);
        if (!Version.TryParse(MinorVersion().Match(said).Value, out var version) || version < Oldest)
            throw new ClusterException($"{helm._program} is {said.Trim()}: install Helm {Oldest} or later");
        helm.TakingFields = version.Major > 3 ? ["--server-side=true", "--force-conflicts"] : [];
        helm.Warning = WarningAbout(version);
        return helm;
    }

    /// <param name="cluster">Null for a command that needs none.</param>
    /// <param name="wait">Helm's <c>--timeout</c>, which holds for each hook and for the release.</param>
    /// <returns>Its output.</returns>
    public async Task<string> RunAsync(string[] arguments, CancellationToken cancel, ChartCluster? cluster = null, TimeSpan wait = default)
    {
        var spec = new ProcessSpec("sh", ["-c", EndingWithParent, "sh", _program, .. arguments])
        {
            Timeout = TimeSpan.FromMinutes(10) + 10 * wait,
            Environment = variables => Point(variables, cluster),
        };
        try
        {
            var result = await spec.RunAsync(cancel);
            return result.Failure is { } last ? throw new ClusterException(ErrorIn(result.Error) ?? last) : result.Output;
        }
        catch (ProcessException late) when (late.TimedOut)
        {
            throw new ClusterException($"helm {arguments[0]} did not finish within {spec.Timeout.TotalMinutes:0} min");
        }
    }

    /// <summary>The user's variables may be meant for another cluster. Those for registries and repositories stay.</summary>
    private static void Point(IDictionary<string, string?> variables, ChartCluster? cluster)
    {
        foreach (var name in variables.Keys.Where(name => name.StartsWith("HELM_KUBE", StringComparison.Ordinal)).ToList())
            variables.Remove(name);
        (variables["HELM_DRIVER"], variables["HELM_DEBUG"], variables["KUBECONFIG"]) = (
            "secret",
            "false",
            cluster?.Kubeconfig ?? "/dev/null"
        );
        if (cluster is null)
            return;
        foreach (var name in (string[])["NO_PROXY", "no_proxy"])
            variables[name] = $"{cluster.Api.BaseUri.IdnHost},{(variables.TryGetValue(name, out var others) ? others : "")}".TrimEnd(',');
    }

    internal static string? ErrorIn(string log) =>
        Error().Match(log) is { Success: true } found
            ? SecretValue().Replace(Spaces().Replace(found.Groups["cause"].Value, " ").Trim(), "${before}(hidden)")
            : null;

    /// <summary>The errors of a patch quote it, and with Helm 3 the rest of the Secret too.</summary>
    [GeneratedRegex(@"^(?<before>.*?\bSecret\b.*?(Invalid value: |, got )).*")]
    private static partial Regex SecretValue();

    [GeneratedRegex(@"\d+\.\d+")]
    private static partial Regex MinorVersion();

    [GeneratedRegex(@"^Error: (\w+ FAILED: )?(?<cause>.*?)(^Use --debug|\z)", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Error();

    [GeneratedRegex(@"[\s\p{Cc}]+")]
    private static partial Regex Spaces();
}
