using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Yaml;

namespace Ballast.ComponentBase.Configuration;

/// <summary>
/// Finds the entries of a kubeconfig. As with kubectl, unknown fields pass; and only the entries that are asked for must be right, because
/// a person's kubeconfig often has clusters that are long gone.
/// </summary>
public sealed class KubeconfigDocument
{
    private readonly List<(Range Span, string Field)> _edits = [];

    public KubeconfigDocument(ConfigurationFile file)
    {
        file.AllowsRepeatedKeys = true;
        Root = file.Document().AllowUnknownFields();
        if (Root.Value is not JsonObject)
            Root.Mistyped("not a valid kubeconfig, which has clusters, users, contexts and a current-context");
    }

    public ConfigurationField Root { get; }

    public ConfigurationField CurrentContext => Named("context", Root["current-context"]);

    public ConfigurationField CurrentCluster => Named("cluster", CurrentContext["cluster"]);

    public ConfigurationField CurrentUser => Named("user", CurrentContext["user"]);

    /// <param name="what"><c>cluster</c>, <c>user</c> or <c>context</c>.</param>
    public IEnumerable<(string Name, ConfigurationField Fields)> Entries(string what) =>
        Root[what + "s"].Items(allowsEmpty: true).Where(entry => entry.IsSet).Select(entry => (entry["name"].Text() ?? "", entry[what]));

    /// <summary>The file that a field names, relative to the kubeconfig; null if it names none.</summary>
    public string? PathOf(ConfigurationField field)
    {
        if (field.Text() is not { } name)
            return null;
        if (!name.Contains('\0', StringComparison.Ordinal))
            return Path.GetFullPath(name, Path.GetDirectoryName(Path.GetFullPath(Root.File.Name))!);
        field.Mistyped("must be the name of a file");
        return null;
    }

    /// <summary>The PEM text in <c>NAME-data</c>, or else in the file that <c>NAME</c> names. Null if there is none.</summary>
    public string? Pem(ConfigurationField owner, string name)
    {
        var source = SourceOf(owner, name);
        try
        {
            return source.Text() is not { } text ? null
                : source != owner[name] ? Encoding.UTF8.GetString(Convert.FromBase64String(text))
                : PathOf(source) is { } path ? ConfigurationFile.ReadText(path)
                : null;
        }
        catch (Exception wrong) when (wrong is FormatException or IOException)
        {
            source.Mistyped(wrong is IOException ? wrong.Message : "is not valid base64; kubectl config view shows it only with --raw");
            return null;
        }
    }

    /// <summary>The field that <see cref="Pem"/> reads.</summary>
    public static ConfigurationField SourceOf(ConfigurationField owner, string name) =>
        owner[name + "-data"].Text() is null ? owner[name] : owner[name + "-data"];

    /// <summary>Null if it is missing or wrong.</summary>
    public static Uri? Server(ConfigurationField cluster)
    {
        var text = cluster["server"].Required("https://192.0.2.1:6443");
        if (Uri.TryCreate(text, UriKind.Absolute, out var server) && server.Scheme is "https" or "http")
            return server;
        cluster["server"].Refuse($"\"{text}\" does not begin with https:// and a host");
        return null;
    }

    /// <summary>The PEM text of a cluster's CAs; null if it names none, or they are damaged.</summary>
    public string? Authorities(ConfigurationField cluster)
    {
        const string Name = "certificate-authority";
        if (Pem(cluster, Name) is not { } pem)
            return null;
        try
        {
            new X509Certificate2Collection().ImportFromPem(pem);
            return pem;
        }
        catch (CryptographicException)
        {
            SourceOf(cluster, Name).Mistyped("holds a damaged certificate");
            return null;
        }
    }

    /// <summary>With its key; null if the user has none, or they cannot be used.</summary>
    public X509Certificate2? ClientCertificate(ConfigurationField user)
    {
        var certificate = Pem(user, "client-certificate");
        var key = Pem(user, "client-key");
        try
        {
            if (certificate is not null && key is not null)
                return Serving.TlsCertificate.FromPem(certificate, key);
            if (certificate is not null)
                SourceOf(user, "client-key").Warn("is missing, so the client certificate is not used");
        }
        catch (Exception wrong) when (wrong is CryptographicException or ArgumentException)
        {
            SourceOf(user, "client-certificate").Mistyped($"must be a PEM certificate that fits client-key: {wrong.Message}");
        }
        return null;
    }

    /// <summary>Puts PEM text into a cluster or user, in place of what was there. <see cref="Render"/> has the result.</summary>
    public void Embed(ConfigurationField owner, string name, string pem) =>
        Replace(owner, name, name + "-data", Convert.ToBase64String(Encoding.UTF8.GetBytes(pem)));

    /// <summary>Like <see cref="Embed"/>, with a file.</summary>
    public void Link(ConfigurationField owner, string name, string path) => Replace(owner, name + "-data", name, path);

    public void SetServer(ConfigurationField cluster, string url) => Replace(cluster, "server", "server", url);

    /// <summary>The changed file. Comments and layout are kept, unless a field had to be added or removed, or is an alias.</summary>
    public string Render()
    {
        var text = Root.File.Text;
        foreach (var (span, field) in _edits.OrderByDescending(edit => edit.Span.Start.Value))
            text = text[..span.Start] + field + text[Math.Min(span.End.Value, text.Length)..];
        return ConfigurationFile.Parse(text, "").Documents is [var edited, ..] && JsonNode.DeepEquals(edited.Value, Root.Value)
            ? text
            : YamlWriter.Write(Root.Value!);
    }

    private void Replace(ConfigurationField owner, string old, string name, string value)
    {
        if ((owner[name].Span ?? owner[old].Span) is { } span)
        {
            var isPlain =
                Root.File.Text[span.Start] != '"'
                && !value.EndsWith(':')
                && value.All(c => char.IsAsciiLetterOrDigit(c) || "+/=._-:".Contains(c, StringComparison.Ordinal));
            _edits.RemoveAll(edit => edit.Span.Equals(span));
            _edits.Add((span, isPlain ? $"{name}: {value}" : $"\"{name}\": {JsonValue.Create(value).ToJsonString()}"));
        }
        owner.Value!.AsObject().Remove(old);
        owner.Value[name] = value;
    }

    /// <summary>Without a name, the entry that has none, as in upstream's files for webhooks. Absent if there is no such entry.</summary>
    private ConfigurationField Named(string what, ConfigurationField reference)
    {
        var name = reference.Text() ?? "";
        var entries = Entries(what).ToList();
        var found = entries.Find(e => e.Name == name).Fields
            ?? entries.Find(e => e.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Fields;
        if (found is null && name.Length > 0)
            reference.Mistyped(
                $"there is no {what} \"{name}\"; the file has {(entries.Count == 0 ? "none" : string.Join(", ", entries.Select(e => e.Name)))}"
            );
        return found ?? reference.Missing();
    }
}
