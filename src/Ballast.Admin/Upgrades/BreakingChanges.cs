using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Ballast.Admin.Certificates;
using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Phases;
using Ballast.Admin.Pki;
using Ballast.Admin.Setup.Rendering;
using Ballast.ComponentBase.Configuration;
using Ballast.Etcd;

namespace Ballast.Admin.Upgrades;

/// <summary>
/// The flags that running things depend on. It compares what a host runs with what it would get, so it does not matter whether a field, an
/// extra argument or a patch asks for the change.
/// </summary>
/// <remarks>
/// A flag belongs here if a turn would not notice the harm, or could not undo it. One that only keeps its component from starting does not.
/// </remarks>
public sealed class BreakingChanges(HostSpec wanted, TimeProvider time)
{
    private const string ApiServer = "kube-apiserver";
    private const string Controllers = "kube-controller-manager";
    private const string Restore = "restore a backup onto new machines";
    private const string Anew = "take the host out of the file, apply with --prune=hosts, and add it again";
    private const string Bundle = "first name a file that has the old one too, or run ballast certs rotate-ca";
    private const string Rotate = "add the new key to --service-account-key-file in a run of its own, or run ballast keys rotate";

    private readonly HostPaths _paths = wanted.Host.Paths;

    /// <summary>Whether the cluster has other control planes.</summary>
    public bool HasPeers { get; init; }

    /// <summary>Whether the administrator has taken the node out of service.</summary>
    public bool IsCordoned { get; init; }

    /// <summary>A sentence for each in the static pods, with the way to get there.</summary>
    public async Task<IReadOnlyList<string>> FindAsync(CancellationToken cancel)
    {
        var components = wanted.Components.Where(wanted.State.Manifests.ContainsKey).ToList();
        List<string> found = [];
        if (components.Contains("etcd"))
            found.AddRange(Sentences("etcd", OfEtcd));
        if (components.Contains(ApiServer))
            found.AddRange(Sentences(ApiServer, flag => OfTokens(flag).Concat(OfApiServer(flag))));
        if (components.Contains(ApiServer) && await LeadsToEmptyEtcdAsync(FlagsOf(ApiServer), cancel))
            found.Add(new Refusal("etcd-servers", "that etcd has none of the cluster's objects", "restore a snapshot there").Of(ApiServer));
        if (components.Contains(Controllers))
            found.AddRange(Sentences(Controllers, OfControllerManager));
        foreach (var elected in components.Intersect([Controllers, "kube-scheduler"]))
            found.AddRange(Sentences(elected, flag => OfElection(elected, flag)));
        return found;
    }

    /// <summary>Apart from the rest, because the way there takes one node at a time, while the others keep their settings.</summary>
    public IReadOnlyList<string> FindInKubelet() =>
        wanted.Kubelet is null || FileChecks.IsMissing(_paths.KubeletFlags) ? [] : [.. Sentences("kubelet", OfKubelet)];

    /// <exception cref="ClusterException">There is one.</exception>
    internal async Task RefuseAsync(CancellationToken cancel)
    {
        if (await FindAsync(cancel) is [_, ..] found)
            throw new ClusterException($"{wanted.Host.Name}: {string.Join("; ", found)}; no host was changed", 2);
    }

    private IEnumerable<Refusal> OfEtcd(Func<string, FlagChange> flag)
    {
        var data = flag("data-dir");
        if (IsOtherFolder(data))
            yield return new("data-dir", "the member would start without its data", MoveAndLink("data"));
        if (IsOtherFolder(flag("wal-dir").Or([.. data.Before.Select(folder => Path.Combine(folder, "member/wal"))])))
            yield return new("wal-dir", "the member would start without its log", MoveAndLink("log"));
        if (flag("name").IsChanged)
            yield return new("name", "the member is found by its host's name", "add the host again under the name that you want");
        if (flag("initial-advertise-peer-urls").IsChanged)
            yield return new("initial-advertise-peer-urls", "the other members keep the old URL", "change the host's address in the file");
        if (flag("config-file") is { IsChanged: true, After: [_, ..] })
            yield return new("config-file", "etcd would ignore all its other flags", "put its settings into extraArgs");
        if (flag("force-new-cluster").SwitchedTo == true)
            yield return new("force-new-cluster", "every member would found a cluster of its own", "run ballast etcd recover");
        if (flag("quota-backend-bytes") is { IsChanged: true, After: [.., var quota] } && IsBelowDatabase(quota, data.Before))
            yield return new("quota-backend-bytes", "the database is larger, so etcd would refuse all writes", "run ballast etcd defrag");

        static string MoveAndLink(string what) =>
            $"on one host at a time, stop the member, move its {what} there, leave a symbolic link in the old place, and start it";
    }

    private IEnumerable<Refusal> OfTokens(Func<string, FlagChange> flag)
    {
        const string Why = "the tokens of running pods would get 401";
        var issuers = flag(ServiceAccountIssuers.Flag);
        if (issuers.Before is [var signer, ..] && !issuers.After.Contains(signer))
            yield return new(ServiceAccountIssuers.Flag, Why, $"list {signer} after the new one");
        // Without the flag the issuers are the audiences. So the tokens of a former issuer may name only that.
        var given = flag("api-audiences").Items;
        var audiences = new FlagChange(given.Before is [] ? issuers.Before : given.Before, given.After is [] ? issuers.After : given.After);
        var needed = audiences.Before.Intersect(wanted.Cluster.FormerIssuers).Concat(audiences.Overlaps ? [] : audiences.Before);
        if (given.IsChanged && needed.Except(audiences.After).FirstOrDefault() is { } lost)
            yield return new("api-audiences", Why, $"list {lost} there too");
        var keys = flag("service-account-key-file");
        if (!keys.KeepsAPemBlock)
            yield return new("service-account-key-file", Why, Rotate);
        else if (HasPeers && keys.PemBlocks.IsChanged && flag("service-account-signing-key-file").PemBlocks.IsChanged)
            yield return new("service-account-signing-key-file", "the other API servers would refuse its tokens", Rotate);
    }

    private IEnumerable<Refusal> OfApiServer(Func<string, FlagChange> flag)
    {
        foreach (var name in ((string[])["client-ca-file", "requestheader-client-ca-file"]).Where(name => !flag(name).KeepsAPemBlock))
            yield return new(name, "the certificates that clients have would be refused", Bundle);
        if (flag("requestheader-allowed-names").Items is { IsGivenBothTimes: true, Overlaps: false, After: not [""] } names)
            yield return new("requestheader-allowed-names", "aggregated APIs would refuse the API servers", $"list {names.Before[0]} too");
        if (flag("tls-cert-file") is { IsChanged: true, After: [.., var served] } && !Names(served, wanted.Cluster.FirstServiceAddress))
            yield return new("tls-cert-file", "pods would not trust it", $"have it issued for {wanted.Cluster.FirstServiceAddress} too");
        if (flag("etcd-prefix").Or(ControlPlaneManifests.DefaultEtcdPrefix).IsChanged)
            yield return new("etcd-prefix", "the cluster would look empty, and kubelets would stop all pods", "make a new cluster");
        var encryption = flag(EncryptionChange.Flag);
        var oldKeys = encryption.Before is [.., var before] ? before : null;
        var newKeys = encryption.After is [.., var after] ? after : null;
        if (encryption.IsChanged && !EncryptionChange.CanRead(newKeys, oldKeys))
            yield return new(
                EncryptionChange.Flag,
                "what is encrypted could not be read",
                "keep the old key in the file, after the new one"
            );
        else if (encryption.IsChanged && HasPeers && !EncryptionChange.CanRead(oldKeys, newKeys))
            yield return new(
                EncryptionChange.Flag,
                "the other API servers could not read what it encrypts",
                "first apply a file that has the new key in second place, or set encryptSecrets: true"
            );
        if (!flag("service-cluster-ip-range").KeepsRanges)
            yield return new("service-cluster-ip-range", "Services have their addresses from it", "add a ServiceCIDR");
        if (flag("authorization-mode").Items is { IsGivenBothTimes: true } modes && !modes.After.Contains("AlwaysAllow"))
        {
            foreach (var lost in modes.Before.Intersect(["Node", "RBAC"]).Except(modes.After))
                yield return new("authorization-mode", $"the cluster's own components need {lost}", $"list {lost} there too");
        }
        if (flag("advertise-address") is { IsChanged: true, After: [.., var address] } && !IsOwn(address))
            yield return new("advertise-address", "pods reach the API there", "give this machine that address");
    }

    private static IEnumerable<Refusal> OfControllerManager(Func<string, FlagChange> flag)
    {
        if (!flag("cluster-cidr").KeepsRanges)
            yield return new("cluster-cidr", "nodes and pods have their addresses from it", "make a new cluster");
        if (!flag("service-cluster-ip-range").KeepsRanges)
            yield return new("service-cluster-ip-range", "Services have their addresses from it", "add a ServiceCIDR");
        if (!flag("root-ca-file").KeepsAPemBlock)
            yield return new("root-ca-file", "pods would no longer trust the API servers", Bundle);
        foreach (var name in (string[])["cluster-signing-cert-file", "cluster-signing-kubelet-client-cert-file"])
        {
            if (flag(name) is { IsChanged: true, After: [.., var signer] } && !IsTrusted(signer, flag("client-ca-file").After))
                yield return new(name, "kubelets would be locked out when they renew", "add that CA to --client-ca-file");
        }
    }

    private IEnumerable<Refusal> OfElection(string component, Func<string, FlagChange> flag)
    {
        if (!HasPeers)
            yield break;
        if (flag("leader-elect").SwitchedTo == false)
            yield return new("leader-elect", "every control plane would lead", "run only one control plane");
        if (flag("leader-elect-resource-namespace").Or("kube-system").IsChanged)
            yield return new("leader-elect-resource-namespace", "two would lead during the rollout", Restore);
        if (flag("leader-elect-resource-name").Or(component).IsChanged)
            yield return new("leader-elect-resource-name", "two would lead during the rollout", Restore);
    }

    private IEnumerable<Refusal> OfKubelet(Func<string, FlagChange> flag)
    {
        foreach (var name in (string[])["root-dir", "hostname-override", "static-pod-runtime-endpoint", "config", "kubeconfig"])
        {
            if (flag(name) is { IsGivenBothTimes: true, IsChanged: true })
                yield return new(name, "it would no longer know the pods that run", Anew);
        }
        if (flag("pod-manifest-path").Or(_paths.Manifests).IsChanged)
            yield return new("pod-manifest-path", "it would stop the host's static pods", $"put your manifests into {_paths.Manifests}");
        if (flag("node-ip").Items is { IsGivenBothTimes: true, Overlaps: false })
            yield return new("node-ip", "other nodes route to it", "change the host's address in the file");
        var driver = flag("cgroup-driver") is { Before: [], After: [] }
            ? KubeletField("cgroupDriver").Or("systemd")
            : flag("cgroup-driver");
        var root = flag("cgroup-root") is { Before: [], After: [] } ? KubeletField("cgroupRoot").Or("/") : flag("cgroup-root");
        const string Drain = "drain the node, apply, reboot it, and uncordon it";
        if (driver.IsChanged && !IsCordoned)
            yield return new("cgroup-driver", "running pods stay in their cgroups", Drain);
        if (root is { IsGivenBothTimes: true, IsChanged: true } && !IsCordoned)
            yield return new("cgroup-root", "running pods stay in their cgroups", Drain);
    }

    /// <summary>An API server is healthy with an empty etcd too. One that cannot reach its etcd is not, and is rolled back.</summary>
    private async Task<bool> LeadsToEmptyEtcdAsync(Func<string, FlagChange> flag, CancellationToken cancel)
    {
        var servers = flag("etcd-servers").Items;
        if (servers.Overlaps || !servers.After.All(url => Uri.IsWellFormedUriString(url, UriKind.Absolute)))
            return false;
        string[] files = [.. ((string[])["etcd-cafile", "etcd-certfile", "etcd-keyfile"]).Select(name => flag(name).Or("").After[^1])];
        if (!files.All(File.Exists))
            return false;
        var prefix = flag("etcd-prefix").Or(ControlPlaneManifests.DefaultEtcdPrefix).After[^1].TrimEnd('/');
        try
        {
            using var etcd = ClusterEtcd.Connect(
                [.. servers.After.Select(url => new Uri(url))],
                new EtcdTls(files[0], files[1], files[2]),
                time
            );
            return await etcd.KeyValues.GetAsync($"{prefix}/namespaces/kube-system", cancel) is null;
        }
        catch (EtcdException)
        {
            return false;
        }
    }

    /// <summary>True also if the file is not there yet.</summary>
    private static bool Names(string file, IPAddress address)
    {
        if (!File.Exists(file))
            return true;
        using var certificate = HostCertificate.Parse(File.ReadAllText(file), file);
        return certificate.MatchesHostname($"{address}");
    }

    /// <summary>True also if a file is not there yet.</summary>
    private static bool IsTrusted(string signer, IReadOnlyList<string> authorities)
    {
        if (authorities is not [.., var bundle] || !File.Exists(signer) || !File.Exists(bundle))
            return true;
        using var certificate = HostCertificate.Parse(File.ReadAllText(signer), signer);
        X509Certificate2Collection listed = [];
        listed.ImportFromPemFile(bundle);
        return listed.Contains(certificate) || CertificateAuthority.HasSigned(File.ReadAllText(bundle), certificate);
    }

    private static bool IsOtherFolder(FlagChange folder) =>
        folder is { Before: [.., var before], After: [.., var after] }
        && MountPoints.RealPath(before).TrimEnd('/') != MountPoints.RealPath(after).TrimEnd('/');

    private static bool IsBelowDatabase(string quota, IReadOnlyList<string> dataDir) =>
        long.TryParse(quota.Replace("_", "", StringComparison.Ordinal), CultureInfo.InvariantCulture, out var bytes)
        && bytes > 0
        && dataDir.Select(folder => new FileInfo(Path.Combine(folder, "member/snap/db"))).Any(file => file.Exists && file.Length > bytes);

    private bool IsOwn(string text) =>
        IPAddress.TryParse(text, out var address) && (address.Equals(wanted.Host.Address) || AddressChange.IsOfThisMachine(address));

    private FlagChange KubeletField(string name)
    {
        return new(
            ValueIn(wanted.State.KubeletConfiguration),
            ValueIn(wanted.NextKubeletConfiguration ?? wanted.State.KubeletConfiguration)
        );

        string[] ValueIn(string? text) => ConfigurationFile.Parse(text ?? "", "").Document()[name].Text() is { } value ? [value] : [];
    }

    private IEnumerable<string> Sentences(string component, Func<Func<string, FlagChange>, IEnumerable<Refusal>> rules) =>
        rules(FlagsOf(component)).Select(refusal => refusal.Of(component));

    /// <returns>Looks a flag up by its name.</returns>
    private Func<string, FlagChange> FlagsOf(string component)
    {
        var (before, after) = CommandsOf(component);
        return name => new(ValuesOf(before, name), ValuesOf(after, name));
    }

    private (IReadOnlyList<string> Before, IReadOnlyList<string> After) CommandsOf(string component)
    {
        if (component == "kubelet")
            return (KubeletDaemon.Kept(_paths, "ballast").Command, wanted.Kubelet!.Command);
        return (CommandIn(wanted.State.Manifests[component]), CommandIn(new StaticPodRenderer(wanted).Manifest(component)));

        static IReadOnlyList<string> CommandIn(string manifest)
        {
            var pod = ManifestDifference.Parse(manifest);
            // etcd reads ETCD_WAL_DIR as --wal-dir.
            var variables =
                from variable in pod.Spec.Containers[0].Env ?? []
                where pod.Spec.Containers[0].Name == "etcd" && variable.Name.StartsWith("ETCD_", StringComparison.Ordinal)
                select $"--{variable.Name["ETCD_".Length..].Replace('_', '-').ToLowerInvariant()}={variable.Value}";
            return [.. variables, .. ManifestDifference.CommandOf(pod), .. pod.Spec.Containers[0].Args ?? []];
        }
    }

    /// <summary>A flag without a value is a switch that is on.</summary>
    private static List<string> ValuesOf(IReadOnlyList<string> command, string name) =>
        [.. from word in command let parts = word.Split('=', 2) where parts[0] == $"--{name}" select parts.Length > 1 ? parts[1] : "true"];

    private sealed record Refusal(string Flag, string Why, string Way)
    {
        public string Of(string component) => $"{component} --{Flag} cannot change like this, because {Why}; to get there, {Way}";
    }
}
