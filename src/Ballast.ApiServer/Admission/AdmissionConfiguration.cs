using System.Text.Json.Nodes;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry.Validation;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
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

    private readonly FlagFile _file;
    private readonly Dictionary<string, ConfigurationField?> _unread;

    /// <param name="path">Empty if there is no file.</param>
    /// <param name="context">For plugins that call a webhook.</param>
    /// <exception cref="UsageException">The file, or one that it names, cannot be used.</exception>
    public AdmissionConfiguration(string path, ComponentContext context)
    {
        _file = new("admission-control-config-file", path);
        Context = context;
        _unread = path.Length == 0 ? [] : _file.Load(text => _file.Parse(text, Plugins, context));
    }

    internal ComponentContext Context { get; }

    /// <summary>The plugins that have settings which nobody has asked for yet.</summary>
    internal IReadOnlyList<string> Unread => [.. _unread.Keys];

    internal static AdmissionConfiguration None(TimeProvider time) => new("", new(NullLoggerFactory.Instance, time));

    /// <summary>A plugin's settings; null if it has none.</summary>
    /// <exception cref="UsageException"><paramref name="read"/> threw a <see cref="FormatException"/>.</exception>
    internal T? Optional<T>(string plugin, Func<ConfigurationField, T> read)
        where T : class
    {
        try
        {
            return _unread.Remove(plugin, out var settings) && settings is not null ? read(settings) : null;
        }
        catch (FormatException wrong)
        {
            throw new UsageException($"--{_file.Flag}: couldn't init admission plugin \"{plugin}\": {wrong.Message}");
        }
    }

    internal T Required<T>(string plugin, Func<ConfigurationField, T> read)
        where T : class =>
        Optional(plugin, read) ?? throw new UsageException($"admission plugin \"{plugin}\" needs an entry in --{_file.Flag}");

    private Dictionary<string, ConfigurationField?> Plugins(ConfigurationField document) =>
        Kind.Read(document)
            .Plugins.Zip(document["plugins"].Items())
            .DistinctBy(plugin => plugin.First.Name)
            .ToDictionary(
                plugin => plugin.First.Name,
                plugin => plugin.First.Configuration is null ? InFile(plugin.First.Path) : plugin.Second["configuration"]
            );

    private ConfigurationField? InFile(string name)
    {
        var path = Path.Combine(Path.GetDirectoryName(_file.Path)!, name);
        return name.Length > 0 && ConfigurationFile.ReadText(path) is { Length: > 0 } text
            ? ConfigurationFile.Parse(text, path).Document()
            : null;
    }

    internal sealed record Document
    {
        public IReadOnlyList<Plugin> Plugins { get; init; } = [];
    }

    internal sealed record Plugin(string Name = "", string Path = "", JsonObject? Configuration = null);
}
