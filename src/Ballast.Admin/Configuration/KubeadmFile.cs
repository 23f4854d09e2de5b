using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>The documents of a kubeadm configuration file, by kind. v1beta3 and v1beta4 are read alike.</summary>
internal sealed class KubeadmFile
{
    public const string Version = "kubeadm.k8s.io/v1beta4";

    private static readonly string[] Kinds =
    [
        "InitConfiguration",
        "ClusterConfiguration",
        "JoinConfiguration",
        "KubeletConfiguration",
        "KubeProxyConfiguration",
        "ResetConfiguration",
        "UpgradeConfiguration",
    ];

    private readonly ConfigurationFile _file;
    private readonly Dictionary<string, ConfigurationField> _unread = [];

    /// <param name="file">The file.</param>
    /// <param name="documents">Those of it that are kubeadm's; null for all.</param>
    public KubeadmFile(ConfigurationFile file, IEnumerable<ConfigurationField>? documents = null)
    {
        _file = file;
        foreach (var document in documents ?? file.Documents)
        {
            _ = document["kind"].Required(Kinds[0]);
            if (document["kind"].OneOf(Kinds) is not { } kind)
                document.AllowUnknownFields();
            else if (!_unread.TryAdd(kind, document))
                document.AllowUnknownFields()["kind"].Refuse($"the file already has a {kind}: join the two");
        }
    }

    /// <summary>One of kubeadm's own documents; absent if the file has none.</summary>
    public ConfigurationField Own(string kind) =>
        Other(kind) is { IsSet: true } document ? document.OfKind(kind, Version, "kubeadm.k8s.io/v1beta3") : _file.Absent();

    /// <summary>A component's document, whose version is for the component to check; absent if the file has none.</summary>
    public ConfigurationField Other(string kind) => _unread.Remove(kind, out var document) ? document : _file.Absent();

    /// <summary>Ends the reading. One file may serve several commands, so their documents are only warned of.</summary>
    /// <param name="command">What reads the file.</param>
    /// <returns>The warnings.</returns>
    /// <exception cref="ClusterException">Names every problem.</exception>
    public IReadOnlyList<string> Check(string command)
    {
        if (_file.Documents.Count == 0)
            _file.Absent().Warn("the file is empty, so the defaults apply");
        foreach (var (kind, document) in _unread)
            document.AllowUnknownFields()["kind"].Warn($"has no effect: {command} does not read a {kind}");
        _file.Check(problems => new ClusterException(problems, _file.IsReadable ? 2 : 1));
        return _file.Warnings;
    }
}
