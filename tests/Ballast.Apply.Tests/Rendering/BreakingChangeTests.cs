using Ballast.Admin.Configuration;
using Ballast.Admin.Manifests;
using Ballast.Admin.Upgrades;
using Ballast.ComponentBase.Linux;
using Ballast.Testing.Etcd;

namespace Ballast.Apply.Tests.Rendering;

/// <summary>What running things depend on is changed safely, or refused with the way to get there.</summary>
public sealed class BreakingChangeTests : IDisposable
{
    private readonly SampleFiles _files = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("etcd", "wal-dir=/srv/wal")]
    [InlineData("etcd", "data-dir=/srv/etcd")]
    [InlineData("etcd", "name=other")]
    [InlineData("etcd", "initial-advertise-peer-urls=https://10.0.0.11:2390")]
    [InlineData("etcd", "force-new-cluster=true")]
    [InlineData("etcd", "quota-backend-bytes=1_0")]
    [InlineData("etcd", "config-file=/etc/etcd.yaml")]
    [InlineData("kube-controller-manager", "cluster-signing-cert-file=ROOT/etc/kubernetes/pki/front-proxy-ca.crt")]
    [InlineData("kube-apiserver", "etcd-prefix=/other")]
    [InlineData("kube-apiserver", "api-audiences=vault")]
    [InlineData("kube-apiserver", "tls-cert-file=ROOT/etc/kubernetes/pki/etcd/server.crt")]
    [InlineData("kube-apiserver", "service-account-key-file=ROOT/etc/kubernetes/pki/apiserver.key")]
    [InlineData("kube-apiserver", "client-ca-file=ROOT/etc/kubernetes/pki/front-proxy-ca.crt")]
    [InlineData("kube-apiserver", "requestheader-client-ca-file=ROOT/etc/kubernetes/pki/ca.crt")]
    [InlineData("kube-apiserver", "requestheader-allowed-names=other")]
    [InlineData("kube-apiserver", "service-cluster-ip-range=10.48.0.0/16")]
    [InlineData("kube-apiserver", "authorization-mode=RBAC")]
    [InlineData("kube-apiserver", "advertise-address=192.0.2.1")]
    [InlineData("kube-controller-manager", "cluster-cidr=10.32.0.0/16")]
    [InlineData("kube-controller-manager", "root-ca-file=ROOT/etc/kubernetes/pki/front-proxy-ca.crt")]
    [InlineData("kube-controller-manager", "leader-elect=0")]
    [InlineData("kube-scheduler", "leader-elect-resource-name=other")]
    [InlineData("kubelet", "root-dir=/data/kubelet")]
    [InlineData("kubelet", "pod-manifest-path=/srv/manifests")]
    [InlineData("kubelet", "cgroup-root=/other")]
    public async Task A_flag_is_refused(string component, string flag) =>
        Assert.Matches(
            $"^{component} --{flag.Split('=')[0]} cannot change.*to get there, ",
            Assert.Single(await FindAsync(component, flag))
        );

    [Theory]
    [InlineData("etcd", "wal-dir=ROOT/var/lib/etcd/member/wal/")]
    [InlineData("etcd", "quota-backend-bytes=1000")]
    [InlineData("etcd", "force-new-cluster=False")]
    [InlineData("kube-controller-manager", "cluster-signing-cert-file=ROOT/etc/kubernetes/pki/../pki/ca.crt")]
    [InlineData("kube-apiserver", "etcd-prefix=/registry")]
    [InlineData("kube-apiserver", "service-account-issuer=https://oidc.test")]
    [InlineData("kube-apiserver", $"api-audiences=vault,{ControlPlaneManifests.Issuer}")]
    [InlineData("kube-apiserver", "client-ca-file=/not/copied/yet.crt")]
    [InlineData("kube-apiserver", "service-cluster-ip-range=10.96.0.0/11,fd00::/108")]
    [InlineData("kube-apiserver", "authorization-mode=Node,Webhook,RBAC")]
    [InlineData("kube-scheduler", "leader-elect-resource-name=kube-scheduler")]
    [InlineData("kubelet", "max-pods=50")]
    public async Task A_flag_that_keeps_what_is_needed_passes(string component, string flag) =>
        Assert.Empty(await FindAsync(component, flag));

    [Fact]
    public async Task The_way_that_a_refusal_names_leads_there()
    {
        using var host = await FolderHost.MadeFromAsync(_files.With());
        var (old, moved) = (Path.Combine(host.Paths.EtcdData, "member/wal"), Path.Combine(host.Paths.Root, "wal"));
        Directory.Move(old, moved);
        Directory.CreateSymbolicLink(old, moved);

        Assert.Empty(await RefusalsAsync(host, With("etcd", $"wal-dir={moved}")));
        Assert.Empty(
            new BreakingChanges(host.Compare(With("kubelet", "cgroup-root=/other")).Wanted, TimeProvider.System)
            {
                IsCordoned = true,
            }.FindInKubelet()
        );
        Assert.Empty(await RefusalsAsync(host, With("kube-scheduler", "leader-elect=false")));
    }

    [Fact]
    public async Task A_patch_is_held_to_the_same_rules()
    {
        using var host = await FolderHost.MadeFromAsync(_files.With());
        _files.Write("more/etcd+json.yaml", "[{op: add, path: /spec/containers/0/command/-, value: --force-new-cluster}]");
        var file = _files.With("InitConfiguration: {patches: {directory: more}}");

        Assert.Matches("^etcd --force-new-cluster", Assert.Single(await RefusalsAsync(host, file)));
    }

    [Theory]
    [InlineData("{secretbox: {keys: [{name: a, secret: new}]}}, {identity: {}}", 1)]
    [InlineData("{secretbox: {keys: [{name: renamed, secret: old}]}}", 1)]
    [InlineData("{aescbc: {keys: [{name: a, secret: old}]}}", 1)]
    [InlineData("{identity: {}}, {secretbox: {keys: [{name: a, secret: old}]}}", 0)]
    [InlineData("{aescbc: {keys: [{name: b, secret: new}]}}, {secretbox: {keys: [{name: a, secret: old}]}}", 0)]
    public async Task The_key_that_encrypts_stays(string providers, int refusals)
    {
        var old = Encryption("old.yaml", "{secretbox: {keys: [{name: a, secret: old}]}}");
        using var host = await FolderHost.MadeFromAsync(old);

        Assert.Equal(refusals, (await RefusalsAsync(host, Encryption("new.yaml", providers))).Count);
        Assert.Single(await RefusalsAsync(host, _files.With()));

        ClusterFile Encryption(string name, string list) =>
            With(
                "kube-apiserver",
                $"encryption-provider-config={_files.Write(name, $"resources: [{{resources: [secrets], providers: [{list}]}}]")}"
            );
    }

    [Theory]
    [InlineData("{secretbox: {keys: [{name: a, secret: new}]}}, {identity: {}}", 1)]
    [InlineData("{identity: {}}, {secretbox: {keys: [{name: a, secret: new}]}}", 0)]
    public async Task No_API_server_encrypts_with_a_key_that_the_others_lack(string providers, int refusals)
    {
        var file = _files.Write("keys.yaml", $"resources: [{{resources: [secrets], providers: [{providers}]}}]");

        Assert.Equal(refusals, (await FindAsync("kube-apiserver", $"encryption-provider-config={file}")).Count);
    }

    [Fact]
    public async Task A_former_issuer_stays_trusted_until_the_file_has_named_and_dropped_it()
    {
        const string New = "service-account-issuer=https://oidc.test";
        const string Former = $"service-account-issuer={ControlPlaneManifests.Issuer}";
        using var host = await FolderHost.MadeFromAsync(_files.With());

        Assert.Matches("former .* stays trusted", await host.ApplyAsync(With("kube-apiserver", New)));
        await host.ApplyAsync(With("kube-apiserver", New, "v=2"));
        Assert.Equal([$"--{New}", $"--{Former}"], Issuers());
        Assert.Single(await RefusalsAsync(host, With("kube-apiserver", New, "api-audiences=https://oidc.test")));

        Assert.Equal("", await host.ApplyAsync(With("kube-apiserver", New, Former)));
        await host.ApplyAsync(With("kube-apiserver", New));
        Assert.Equal([$"--{New}"], Issuers());

        IEnumerable<string> Issuers() =>
            ManifestDifference
                .CommandOf(ManifestDifference.Read(host.Paths.Manifest("kube-apiserver")))
                .Where(word => word.StartsWith("--service-account-issuer", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Other_members_of_etcd_must_have_the_cluster()
    {
        await using var etcd = await EtcdCluster.StartAsync(tls: true);
        using var host = await FolderHost.MadeFromAsync(_files.With());
        var file = With(
            "kube-apiserver",
            $"etcd-servers={etcd.Members[0].ClientUrl}",
            $"etcd-cafile={etcd.Tls!.CaFile}",
            $"etcd-certfile={etcd.Tls.CertFile}",
            $"etcd-keyfile={etcd.Tls.KeyFile}"
        );
        Assert.Matches("^kube-apiserver --etcd-servers", Assert.Single(await RefusalsAsync(host, file)));

        using var client = etcd.CreateClient();
        await client.KeyValues.CreateAsync("/registry/namespaces/kube-system", "{}"u8.ToArray(), lease: 0, Cancel);
        Assert.Empty(await RefusalsAsync(host, file));
    }

    private static Task<IReadOnlyList<string>> RefusalsAsync(FolderHost host, ClusterFile file) =>
        new BreakingChanges(host.Compare(file).Wanted, TimeProvider.System).FindAsync(Cancel);

    private async Task<IReadOnlyList<string>> FindAsync(string component, string flag)
    {
        using var host = await FolderHost.MadeFromAsync(_files.With());
        AtomicFile.Write(Path.Combine(host.Paths.EtcdData, "member/snap/db"), new string('x', 100), AtomicFile.Secret);
        var file = With(component, flag.Replace("ROOT", host.Paths.Root, StringComparison.Ordinal));
        var breaking = new BreakingChanges(host.Compare(file).Wanted, TimeProvider.System) { HasPeers = true };
        return [.. await breaking.FindAsync(Cancel), .. breaking.FindInKubelet()];
    }

    private ClusterFile With(string component, params string[] flags)
    {
        var list = string.Join(", ", flags.Select(flag => flag.Split('=', 2)).Select(flag => $"{{name: {flag[0]}, value: '{flag[1]}'}}"));
        return _files.With(
            component switch
            {
                "etcd" => $"ClusterConfiguration: {{etcd: {{local: {{extraArgs: [{list}]}}}}}}",
                "kube-apiserver" => $"ClusterConfiguration: {{apiServer: {{extraArgs: [{list}]}}}}",
                "kube-controller-manager" => $"ClusterConfiguration: {{controllerManager: {{extraArgs: [{list}]}}}}",
                "kube-scheduler" => $"ClusterConfiguration: {{scheduler: {{extraArgs: [{list}]}}}}",
                _ => $"InitConfiguration: {{nodeRegistration: {{kubeletExtraArgs: [{list}]}}}}",
            }
        );
    }
}
