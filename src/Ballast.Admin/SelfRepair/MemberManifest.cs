using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.ComponentBase.Linux;
using k8s.Models;

namespace Ballast.Admin.SelfRepair;

/// <summary>The manifest of a host's etcd. A repair takes all it needs from there, so it changes no setting.</summary>
internal sealed partial class MemberManifest
{
    private const long DefaultQuota = 2L << 30;

    private readonly V1Pod _pod;

    /// <exception cref="ClusterException">It is not a manifest as Ballast writes it.</exception>
    public MemberManifest(string text, HostPaths paths)
    {
        Text = text;
        _pod = ManifestDifference.Parse(text, paths.Manifest("etcd"));
        Host =
            _pod.Spec.Containers[0].Image.StartsWith("ballast/etcd:", StringComparison.Ordinal)
            && Flag("name") is { } name
            && Uri.TryCreate(Flag("initial-advertise-peer-urls"), UriKind.Absolute, out var peer)
            && IPAddress.TryParse(peer.Host, out var address)
                ? new(name, address, paths)
                : throw new ClusterException($"{paths.Manifest("etcd")} is not a manifest of Ballast's: its member is not looked after");
    }

    public string Text { get; }

    public Host Host { get; }

    public string DataDir => Flag("data-dir") ?? "";

    /// <summary>Its log, if that is not in <see cref="DataDir"/>.</summary>
    public string? WalDir => Flag("wal-dir");

    public bool HasLog => HasLogIn(DataDir, WalDir);

    /// <summary>Otherwise a start without data founds a cluster.</summary>
    public bool JoinsCluster => Flag("initial-cluster-state") == "existing";

    public long Quota =>
        long.TryParse(Flag("quota-backend-bytes"), CultureInfo.InvariantCulture, out var bytes) && bytes > 0 ? bytes : DefaultQuota;

    /// <summary>etcd's own test of whether it has run before. Without a write-ahead log it starts anew, whatever else is there.</summary>
    public static bool HasLogIn(string dataDir, string? walDir)
    {
        var folder = walDir ?? Path.Combine(EtcdDataFolders.DataIn(dataDir), "wal");
        return Directory.Exists(folder) && Directory.EnumerateFiles(folder, "*.wal").Any();
    }

    /// <summary>Writes the same manifest, for a new member of a cluster that runs.</summary>
    public void WriteFor(IReadOnlyList<(string Name, string PeerUrl)> members, InitialClusterState state)
    {
        var text = Bootstrapping()
            .Replace(Text, flag =>
                flag.Groups["state"].Success
                    ? $"--initial-cluster-state={(state == InitialClusterState.New ? "new" : "existing")}"
                    : $"--initial-cluster={string.Join(',', members.Select(m => $"{m.Name}={m.PeerUrl}"))}"
            );
        AtomicFile.Folder(DataDir);
        AtomicFile.Write(Host.Paths.Manifest("etcd"), text, AtomicFile.Secret);
    }

    private string? Flag(string name) => ManifestDifference.FlagOf(_pod, name);

    [GeneratedRegex("""--initial-cluster(?<state>-state)?=[^\s"']*""", RegexOptions.ExplicitCapture)]
    private static partial Regex Bootstrapping();
}
