using System.Text;
using System.Text.Json.Nodes;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Configuration;

/// <summary>A file that a host needs before <c>init</c> or <c>join</c>.</summary>
/// <param name="Path">Its full path on a real machine.</param>
/// <param name="Text">It may be a secret.</param>
/// <param name="Mode">Its permissions.</param>
public sealed record HostFile(string Path, string Text, UnixFileMode Mode)
{
    public override string ToString() => Path;
}

/// <summary>How nodes pull from one registry. The files are on the machine that reads the <see cref="ClusterFile"/>.</summary>
/// <param name="Name">The host and port that images name.</param>
public sealed record RegistrySettings(string Name)
{
    /// <summary>Tried in this order, before the registry itself.</summary>
    public IReadOnlyList<string> Mirrors { get; init; } = [];

    /// <summary>The CA of the registry and its mirrors.</summary>
    public string? CaFile { get; init; }

    public string? Username { get; init; }

    public string? PasswordFile { get; init; }

    private string Folder => $"/etc/containerd/certs.d/{Name}";

    /// <summary>containerd's <c>certs.d</c> and the node's Docker configuration.</summary>
    /// <param name="registries">Those of a file.</param>
    /// <param name="root">The host's root folder, by which one file names another.</param>
    /// <exception cref="ClusterException">A CA or password cannot be read.</exception>
    public static IReadOnlyList<HostFile> FilesOf(IReadOnlyList<RegistrySettings> registries, string root = "/")
    {
        List<HostFile> files = [.. registries.SelectMany(registry => registry.Files(root))];
        if (LoginsOf(registries) is { } logins)
            files.Add(new("/var/lib/kubelet/config.json", logins, AtomicFile.Secret));
        return files;
    }

    /// <summary>As Docker's <c>config.json</c>; null if there are none.</summary>
    /// <exception cref="ClusterException">A password cannot be read.</exception>
    public static string? LoginsOf(IEnumerable<RegistrySettings> registries)
    {
        var logins = new JsonObject(registries.Where(r => r.Username is not null).Select(r => KeyValuePair.Create(r.Name, r.Login())));
        return logins.Count == 0 ? null : new JsonObject { ["auths"] = logins }.ToJsonString() + "\n";
    }

    internal static RegistrySettings From(string name, ConfigurationField entry, string folder)
    {
        if (name.Length == 0 || !char.IsAsciiLetterOrDigit(name[0]) || name.Contains('/') || !IsServer($"https://{name}"))
            entry.Refuse("should be a registry as images name it, like registry.example.com:5000");
        foreach (var mirror in entry["mirrors"].Items().Where(mirror => !IsServer(mirror.Text())))
            mirror.Refuse("should be a URL like https://mirror.example.com:5000, without a password");
        var registry = new RegistrySettings(name)
        {
            Mirrors = [.. entry["mirrors"].Texts().Distinct()],
            CaFile = entry["caFile"].LocalPath(folder),
            Username = entry["username"].Text(),
            PasswordFile = entry["passwordFile"].LocalPath(folder),
        };
        entry["username"].Check(user => user.Contains(':', StringComparison.Ordinal) ? ["may have no colon"] : []);
        if (registry.Username is null != registry.PasswordFile is null)
            entry.Refuse("a login needs both username and passwordFile");
        return registry;
    }

    private static bool IsServer(string? text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" }
        && text.All(c => c is > ' ' and <= '~' and not ('"' or '\\'));

    private IEnumerable<HostFile> Files(string root)
    {
        if (CaFile is not null)
            yield return new($"{Folder}/ca.crt", Text(CaFile), AtomicFile.Public);
        if (CaFile is null && Mirrors.Count == 0)
            yield break;
        var ca = CaFile is null ? "" : $"ca = {JsonValue.Create($"{root.TrimEnd('/')}{Folder}/ca.crt").ToJsonString()}\n";
        // The registry itself gets a table too: containerd 1.x ignores a file that has none.
        var own = $"https://{(Name == "docker.io" ? "registry-1.docker.io" : Name)}";
        var tables = Mirrors
            .Concat(CaFile is null ? [] : [own])
            .Distinct()
            .Select(url => $"[host.\"{url}\"]\ncapabilities = [\"pull\", \"resolve\"]\n{ca}{OverridePath(url)}");
        yield return new($"{Folder}/hosts.toml", string.Join('\n', tables), AtomicFile.Public);
    }

    /// <summary>containerd adds <c>/v2</c> to any path that does not end with it, also to one that begins with it.</summary>
    private static string OverridePath(string url) =>
        new Uri(url).AbsolutePath.TrimEnd('/').StartsWith("/v2/", StringComparison.Ordinal) ? "override_path = true\n" : "";

    private JsonNode? Login() =>
        new JsonObject
        {
            ["auth"] = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Username}:{Text(PasswordFile!).TrimEnd('\r', '\n')}")),
        };

    private string Text(string file)
    {
        try
        {
            return ConfigurationFile.ReadText(file);
        }
        catch (IOException unreadable)
        {
            throw new ClusterException($"registry {Name}: {unreadable.Message}");
        }
    }
}
