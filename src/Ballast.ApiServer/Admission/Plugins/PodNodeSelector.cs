using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>Keeps the pods of a namespace on the nodes that its annotation selects.</summary>
internal sealed class PodNodeSelector(PodNodeSelector.Settings settings, AdmissionObjects objects)
    : IMutatingAdmission,
        IValidatingAdmission
{
    private const string Annotation = "scheduler.alpha.kubernetes.io/node-selector";
    private const string Form = "must have the form KEY=VALUE,KEY=VALUE";

    public static ConfigurationKind<Settings> Kind { get; } =
        new("podNodeSelectorPluginConfig") { Validate = document => Field.Collect(document, Check) };

    public string Name => "PodNodeSelector";

    public bool Handles(AdmissionOperation operation) => operation == AdmissionOperation.Create;

    public async ValueTask AdmitAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (!attributes.Is("", "pods"))
            return;
        foreach (var (key, value) in await OfNamespaceAsync(attributes, cancel))
            attributes.Document!.ObjectAt("spec").ObjectAt("nodeSelector").TryAdd(key, value);
    }

    public async ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (!attributes.Is("", "pods"))
            return;
        var selector = (attributes.Document.Object("spec", "nodeSelector") ?? [])
            .Select(label => (label.Key, $"{label.Value}"))
            .ToHashSet();
        if (!selector.IsSupersetOf(await OfNamespaceAsync(attributes, cancel)))
            throw attributes.Forbid("pod node label selector conflicts with its namespace node label selector");
        if (Parse(Setting(attributes.Request.Namespace)) is { Count: > 0 } whitelist && !selector.IsSubsetOf(whitelist))
            throw attributes.Forbid("pod node label selector labels conflict with its namespace whitelist");
    }

    private async Task<List<(string, string)>> OfNamespaceAsync(AdmissionAttributes write, CancellationToken cancel)
    {
        var ns = (await objects.NamespaceAsync(write.Request.Namespace, cancel)).ToDocument();
        return Parse(ns.Annotations?.StringAt(Annotation) ?? Setting("clusterDefaultNodeSelector"))
            ?? throw write.Forbid($"the annotation {Annotation} of namespace {ns.Name} {Form}");
    }

    private string Setting(string name) => settings.PodNodeSelectorPluginConfig.GetValueOrDefault(name, "");

    private static List<(string, string)>? Parse(string labels)
    {
        var pairs = labels
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => pair.Split('=', StringSplitOptions.TrimEntries))
            .ToList();
        return pairs.TrueForAll(pair => pair.Length == 2) ? pairs.ConvertAll(pair => (pair[0], pair[1])) : null;
    }

    private static void Check(Field root)
    {
        foreach (var (_, selector) in root["podNodeSelectorPluginConfig"].Entries.Where(entry => Parse(entry.Field.Text) is null))
            selector.Invalid(Form);
    }

    internal sealed record Settings
    {
        /// <summary><c>clusterDefaultNodeSelector</c>, and a whitelist for each namespace.</summary>
        public Dictionary<string, string> PodNodeSelectorPluginConfig { get; init; } = [];
    }
}
