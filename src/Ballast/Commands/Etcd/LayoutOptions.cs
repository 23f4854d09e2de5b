using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Manifests;

namespace Ballast.Commands.Etcd;

/// <summary>The flags of <c>etcd snapshot schedule</c> for a host of kubeadm whose manifest does not lead to etcd or the PKI.</summary>
internal sealed class LayoutOptions
{
    private const string Servers = "etcd-servers";

    private readonly Option<string?>[] _options =
    [
        Declare(ControlPlaneLayout.CertDirFlag, "DIR", "The folder with the CAs."),
        Declare("encryption-provider-config", "FILE", "The keys of encrypted objects."),
        Declare(Servers, "URLS", "etcd's client URLs, with commas between them."),
        Declare("etcd-cafile", "FILE", "etcd's CA."),
        Declare("etcd-certfile", "FILE", "A client certificate for etcd."),
        Declare("etcd-keyfile", "FILE", "The key of --etcd-certfile."),
        Declare(ControlPlaneLayout.KubeconfigFlag, "FILE", "An administrator's kubeconfig.", byDefault: "admin.conf"),
    ];

    public LayoutOptions(Command command) => Array.ForEach(_options, command.Options.Add);

    /// <summary>The name of one that is given; null if none is.</summary>
    public string? AnyGiven(ParseResult result) => Array.Find(_options, option => result.GetValue(option) is not null)?.Name;

    /// <summary>Those that were given before stay. An empty value takes one back.</summary>
    /// <exception cref="ClusterException">One is malformed, or names nothing.</exception>
    public ControlPlaneLayout Over(ControlPlaneLayout present, ParseResult result)
    {
        var overrides = present.Overrides.ToDictionary();
        foreach (var option in _options)
        {
            var name = option.Name[2..];
            var value = result.GetValue(option);
            if (value == "")
                overrides.Remove(name);
            else if (value is not null)
                overrides[name] = name == Servers ? CheckedUrls(value) : CheckedPath(name, value);
        }
        return new(present.Paths) { Overrides = overrides };
    }

    private static Option<string?> Declare(string name, string value, string what, string byDefault = "by the API server's manifest") =>
        new($"--{name}")
        {
            Description = $"On kubeadm: {char.ToLowerInvariant(what[0])}{what[1..]} Default: {byDefault}.",
            HelpName = value,
        };

    private static string CheckedUrls(string urls)
    {
        if (urls.Split(',').All(url => Uri.TryCreate(url, UriKind.Absolute, out var parsed) && parsed.Scheme == Uri.UriSchemeHttps))
            return urls;
        throw new ClusterException($"--{Servers}: \"{urls}\" is not a list like https://10.0.0.1:2379,https://10.0.0.2:2379", 2);
    }

    private static string CheckedPath(string name, string path)
    {
        if (name == ControlPlaneLayout.CertDirFlag ? Directory.Exists(path) : File.Exists(path))
            return Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        throw new ClusterException($"--{name}: there is no {(name == ControlPlaneLayout.CertDirFlag ? "folder" : "file")} {path}", 2);
    }
}
