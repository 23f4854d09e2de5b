using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Commands;

namespace Ballast.ApiServer.Admission.Manifests;

/// <summary>What a plugin makes of the objects in its <see cref="ManifestFolder"/>, kept up to date.</summary>
internal sealed class StaticManifests<T>
    where T : class
{
    private readonly ReloadingConfiguration<T>? _reloading;
    private readonly T _none;

    /// <param name="folder">Empty if the plugin has none.</param>
    /// <param name="kinds">Of policies: the policy first, then its binding.</param>
    /// <exception cref="FormatException">The manifests cannot be used.</exception>
    public StaticManifests(
        string plugin,
        string folder,
        IReadOnlyList<ResourceDefinition> kinds,
        Func<IReadOnlyList<JsonObject>, T> read,
        ComponentContext context
    )
    {
        _none = read([]);
        if (folder.Length == 0)
            return;
        var manifests = new ManifestFolder(folder, kinds, context.Time);
        _reloading = new(plugin, manifests.ReadText, text => read(manifests.Parse(text)), context);
    }

    public T Current => _reloading?.Current ?? _none;

    public Task RunAsync(CancellationToken stop) => _reloading?.RunAsync(stop) ?? Task.CompletedTask;
}

/// <summary>The settings of a plugin for policies.</summary>
internal record ManifestSettings
{
    public string StaticManifestsDir { get; init; } = "";

    public IEnumerable<FieldError> Validate() =>
        StaticManifestsDir.Length == 0 || Path.IsPathRooted(StaticManifestsDir)
            ? []
            : [FieldError.Invalid(FieldPath.Of("staticManifestsDir"), StaticManifestsDir, "must be an absolute file path")];
}
