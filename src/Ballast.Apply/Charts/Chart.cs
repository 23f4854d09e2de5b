using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using Ballast.ComponentBase.Configuration;
using k8s.Models;

namespace Ballast.Apply.Charts;

internal sealed record ReleaseName(string Namespace, string Name)
{
    public const string NameAnnotation = "meta.helm.sh/release-name";
    public const string NamespaceAnnotation = "meta.helm.sh/release-namespace";

    /// <summary>The release that has last written an object; null if none has.</summary>
    public static ReleaseName? Of(PartialObjectMetadata live) =>
        live.GetAnnotation(NameAnnotation) is { } name ? new(live.GetAnnotation(NamespaceAnnotation) ?? "", name) : null;

    public override string ToString() => $"{Namespace}/{Name}";
}

/// <summary>One of the file's charts, with its values.</summary>
/// <param name="Values">The texts that Helm gets, of which the later ones override.</param>
/// <param name="PlainValues">The same without comments and layout, which must not make a new revision.</param>
internal sealed record Chart(ChartSettings Settings, IReadOnlyList<string> Values, string PlainValues, IReadOnlyList<string> Warnings)
{
    /// <summary>A shorter value is hidden only where it stands alone, since it may be a part of any name.</summary>
    private const int LongWord = 8;

    public ReleaseName Release => new(Settings.Namespace, Settings.Name);

    /// <exception cref="ClusterException">Its folder, archive or values cannot be used.</exception>
    public static Chart Read(ChartSettings settings)
    {
        if (settings.IsLocal && ProblemAt(settings.Chart) is { } problem)
            throw new ClusterException($"chart {settings.Name}: {settings.Chart} {problem}", 2);
        var file = settings.ValuesFile is { } path ? ConfigurationFile.Read(path) : ConfigurationFile.Parse("", "");
        file.AllowsRepeatedKeys = true; // As in Helm.
        foreach (var document in file.Documents.Where(document => document.AllowUnknownFields().Value is not JsonObject))
            document.Mistyped("values must have fields, such as \"replicaCount: 2\"");
        file.Check(message => new ClusterException($"chart {settings.Name}: {message}", 2));
        JsonNode[] inline = settings.Values is { } values ? [values] : [];
        var all = file.Documents.Select(document => document.Value!).Concat(inline).ToList();
        // Helm 3.17 reads only the first document of a file.
        string[] texts = file.Documents.Count == 1 ? [file.Text, .. inline.Select(ValuesText.Of)] : [.. all.Select(ValuesText.Of)];
        return new(settings, texts, string.Join('\n', all.Select(document => document.ToJsonString())), file.Warnings);
    }

    /// <summary>A schema's or a template's error may quote a value. Those that are shorter than a PIN would hide ordinary words.</summary>
    public string WithoutValues(string error) =>
        PlainValues
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .SelectMany(json => Scalars(JsonNode.Parse(json, null, JsonText.Stored)))
            .SelectMany(FormsOf)
            .Select(part => string.Join(' ', part.Split((char[])[], StringSplitOptions.RemoveEmptyEntries)))
            .Where(part => part.Length >= 4 && part is not ("true" or "false") && error.Contains(part, StringComparison.Ordinal))
            .OrderByDescending(part => part.Length)
            .Aggregate(error, (text, part) =>
                Regex.Replace(text, part.Length < LongWord ? $@"(?<![\w./]){Regex.Escape(part)}(?![\w/])" : Regex.Escape(part), "(hidden)")
            );

    /// <summary>As it is, as templates encode it, and the parts that a parser's error names.</summary>
    private static IEnumerable<string> FormsOf(string value) =>
        [
            .. value.Split('\n', '\t', '"', '\'', '\\'),
            .. value.Split("*&!%{}[]".ToCharArray()),
            .. value.Split([.. value.Where(c => !char.IsLetterOrDigit(c)).Distinct()]).Where(word => word.Length >= LongWord),
            Convert.ToBase64String(Encoding.UTF8.GetBytes(value)),
            long.TryParse(value, CultureInfo.InvariantCulture, out var number)
                ? number.ToString("0.###############e+00", CultureInfo.InvariantCulture)
                : "",
        ];

    private static IEnumerable<string> Scalars(JsonNode? node) =>
        node switch
        {
            JsonObject map => map.SelectMany(field => Scalars(field.Value)),
            JsonArray list => list.SelectMany(Scalars),
            _ => [$"{node}"],
        };

    private static string? ProblemAt(string path) =>
        File.Exists(path) || File.Exists(Path.Join(path, "Chart.yaml")) ? null
        : Directory.Exists(path) ? "has no Chart.yaml; a folder with manifests or a kustomization belongs in manifests"
        : "does not exist; a chart of a repository needs \"repo: URL\", and only its own name";
}
