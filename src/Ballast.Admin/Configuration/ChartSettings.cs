using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Validation;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>What is done with a chart's <c>crds/</c>.</summary>
public enum CrdPolicy
{
    /// <summary>Only those that are missing.</summary>
    Create,
    Apply,
    Skip,
}

/// <summary>One of the <c>charts</c> of a <see cref="ClusterFile"/>: a release of Helm.</summary>
/// <param name="Chart">A full path on the machine that reads the file, a URL, or a name in <see cref="Repository"/>.</param>
public sealed record ChartSettings(string Name, string Namespace, string Chart)
{
    private const int LongestName = 53;

    public string? Repository { get; init; }

    /// <summary>Null only if <see cref="Chart"/> is one archive, folder or digest anyway.</summary>
    public string? Version { get; init; }

    public string? ValuesFile { get; init; }

    /// <summary>They override those of <see cref="ValuesFile"/>.</summary>
    public JsonObject? Values { get; init; }

    /// <summary>Helm's <c>--timeout</c>.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Whether a release of this name, and objects of the chart, may be taken over from whoever made them.</summary>
    public bool TakeOwnership { get; init; }

    /// <summary>False for a chart that cannot go back, such as one whose new version has migrated its data.</summary>
    public bool RollbackOnFailure { get; init; } = true;

    public CrdPolicy Crds { get; init; }

    public bool IsLocal => Chart.StartsWith('/');

    public bool IsInRegistry => Chart.StartsWith("oci://", StringComparison.Ordinal);

    internal static List<ChartSettings> From(ConfigurationField charts, string folder)
    {
        var all = charts.Items().Select(entry => (Entry: entry, Chart: Of(entry, folder))).ToList();
        foreach (var same in all.GroupBy(item => (item.Chart.Namespace, item.Chart.Name)).Where(group => group.Key.Name.Length > 0))
        {
            foreach (var (entry, _) in same.Skip(1))
                entry["name"].Refuse($"{same.First().Entry.Path} has the same name and namespace: each release needs its own");
        }
        return all.ConvertAll(item => item.Chart);
    }

    private static ChartSettings Of(ConfigurationField entry, string folder)
    {
        entry["name"]
            .Check(name => name.Length > LongestName ? [$"may have at most {LongestName} characters"] : NameRules.DnsSubdomain(name));
        entry["namespace"].Check(name => NameRules.DnsLabel(name));
        entry["repo"]
            .Check(url => IsUrl(url, "http", "https") ? [] : ["should be a URL like https://charts.example.com, without a password"]);
        var chart = new ChartSettings(entry["name"].Required("shop"), entry["namespace"].Text() ?? "default", SourceIn(entry, folder))
        {
            Repository = entry["repo"].Text(),
            Version = entry["version"].Text(),
            ValuesFile = entry["valuesFile"].LocalPath(folder),
            Values = entry["values"].AllowUnknownFields().Value as JsonObject,
            Crds = Enum.Parse<CrdPolicy>(entry["crds"].Choice("create", "apply", "skip") ?? "create", ignoreCase: true),
            RollbackOnFailure = entry["rollbackOnFailure"].Flag() ?? true,
            TakeOwnership = entry["takeOwnership"].Flag() ?? false,
        };
        if (entry["values"].IsSet && chart.Values is null)
            entry["values"].Refuse("must have fields, such as \"replicaCount: 2\"; a file goes into valuesFile");
        var needsVersion =
            chart.Repository is not null || (chart.IsInRegistry && !chart.Chart.Contains("@sha256:", StringComparison.Ordinal));
        if (needsVersion && chart.Version is null)
            entry["version"].Refuse("is required, for example 1.4.2: the same file must give the same release");
        return chart with { Timeout = entry["timeout"].UpToADay() ?? chart.Timeout };
    }

    private static string SourceIn(ConfigurationField entry, string folder)
    {
        var field = entry["chart"];
        var hasRepository = entry["repo"].Text() is not null;
        var text = field.Required("oci://registry.example.com/charts/shop, or ./charts/shop");
        if (hasRepository)
            field.Check(name =>
                char.IsAsciiLetterOrDigit(name[0]) && !name.Contains('/') ? [] : ["beside repo it is only the chart's name"]
            );
        else if (text.Contains("://", StringComparison.Ordinal))
            field.Check(url => IsUrl(url, "oci", "http", "https") ? [] : ["should begin with oci:// or https://, and have no password"]);
        else
            return field.LocalPath(folder) ?? "";
        return text;
    }

    private static bool IsUrl(string text, params string[] schemes) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url.UserInfo.Length == 0 && schemes.Contains(url.Scheme);
}
