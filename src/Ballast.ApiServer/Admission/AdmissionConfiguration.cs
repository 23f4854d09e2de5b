using System.Text.Json.Nodes;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry.Validation;
using Ballast.ComponentBase.Commands;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.ApiServer.Admission;

/// <summary><c>--admission-control-config-file</c>: the settings of admission plugins, each inline or in a file of its own.</summary>
public sealed class AdmissionConfiguration
{
    private static readonly ConfigurationKind<Document> Kind = new(
        "AdmissionConfiguration",
        "apiserver.config.k8s.io/v1",
        "apiserver.k8s.io/v1alpha1"
    )
    {
        Validate = document => Field.Collect(document, root => root["plugins"].UniqueItems("name")),
    };

    private readonly ConfigurationFile _file;
    private readonly Dictionary<string, string> _unread;

    /// <param name="path">Empty if there is no file.</param>
    /// <param name="context">For plugins that call a webhook.</param>
    /// <exception cref="UsageException">The file, or one that it names, cannot be used.</exception>
    public AdmissionConfiguration(string path, ComponentContext context)
    {
        (_file, Context) = (new("admission-control-config-file", path), context);
        _unread =
            path.Length == 0 ? [] : _file.Load(text => Kind.Parse(text).Plugins.DistinctBy(p => p.Name).ToDictionary(p => p.Name, TextOf));
    }

    internal ComponentContext Context { get; }

    /// <summary>The plugins that have settings which nobody has asked for yet.</summary>
    internal IReadOnlyList<string> Unread => [.. _unread.Keys];

    internal static AdmissionConfiguration None(TimeProvider time) => new("", new(NullLoggerFactory.Instance, time));

    /// <summary>A plugin's settings; null if it has none.</summary>
    /// <exception cref="UsageException"><paramref name="parse"/> threw a <see cref="FormatException"/>.</exception>
    internal T? Optional<T>(string plugin, Func<string, T> parse)
        where T : class
    {
        try
        {
            return _unread.Remove(plugin, out var text) && text.Length > 0 ? parse(text) : null;
        }
        catch (FormatException wrong)
        {
            throw new UsageException($"{_file}: couldn't init admission plugin \"{plugin}\": {wrong.Message}");
        }
    }

    internal T Required<T>(string plugin, Func<string, T> parse)
        where T : class =>
        Optional(plugin, parse) ?? throw new UsageException($"admission plugin \"{plugin}\" needs an entry in --{_file.Flag}");

    private string TextOf(Plugin plugin) =>
        plugin.Configuration?.ToJsonString()
        ?? (plugin.Path.Length == 0 ? "" : File.ReadAllText(Path.Combine(Path.GetDirectoryName(_file.Path)!, plugin.Path)));

    private sealed record Document
    {
        public IReadOnlyList<Plugin> Plugins { get; init; } = [];
    }

    private sealed record Plugin(string Name = "", string Path = "", JsonObject? Configuration = null);
}
