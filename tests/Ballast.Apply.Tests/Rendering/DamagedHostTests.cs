using Ballast.Admin.Certificates;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Prerequisites;
using Ballast.Admin.Setup.Rendering;
using Ballast.Apply.Plans;
using Ballast.ComponentBase.Linux;

namespace Ballast.Apply.Tests.Rendering;

public sealed class DamagedHostTests : IAsyncLifetime
{
    private readonly SampleFiles _files = new();
    private ClusterFile _file = null!;
    private FolderHost _host = null!;

    private HostPaths Paths => _host.Paths;

    public async ValueTask InitializeAsync() =>
        _host = await FolderHost.MadeFromAsync(
            _file = _files.With("encryptSecrets: true", "profile", "patches", "conntrack", "mirrors", "login", "apiServer.certSANs")
        );

    public ValueTask DisposeAsync()
    {
        _host.Dispose();
        _files.Dispose();
        return default;
    }

    /// <summary>The kubelet's flags come back from its process, which only a machine has.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_rendered_thing_comes_back_without_a_restart(bool isLeftEmpty)
    {
        var (rendered, before) = (new HostRenderer(_host.Compare(_file).Current).Render(), Contents());
        string[] things =
        [
            .. rendered.Files.Select(file => file.Path).Except([Paths.KubeletFlags, isLeftEmpty ? "" : Paths.Manifest("kube-proxy")]),
            .. rendered
                .Certificates.Select(c => HostCertificate.All.Single(known => known.Name == c.Name))
                .Select(c => c.IsKubeconfig ? Paths.Kubeconfig(c.File) : Paths.Pki(c.File + (isLeftEmpty ? ".crt" : ".key"))),
            .. HostSetup.FilesOf(_file, _file.Hosts[0]).Select(copy => Paths.Root + copy.Path),
            .. Directory.GetFiles(Paths.Patches),
        ];
        Assert.InRange(things.Length, 35, 100);
        foreach (var path in things)
        {
            File.Delete(path);
            if (isLeftEmpty)
                AtomicFile.Write(path, "", AtomicFile.Secret);

            var action = Assert.Single(_host.Plan(_file).Steps).Action;
            Assert.True(action is StepAction.Repair or StepAction.Install or StepAction.CleanUp, path);
            await _host.RunAsync(action, _file);
            Assert.Equal(before, Contents());
        }

        // A member that comes back must not found a cluster.
        string Contents() =>
            string.Join('\n', _host.Contents()).Replace("cluster-state=existing", "cluster-state=new", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("mv manifests/kube-apiserver.yaml .", "somebody has moved it")]
    [InlineData("rm manifests/kube-proxy.yaml", "stays away")]
    [InlineData("rm manifests/etcd.yaml; echo {} >ballast/etcd-repair.json", "replacing its member")]
    [InlineData("rm -r manifests/etcd.yaml ../../var/lib/etcd", "has no data")]
    [InlineData("rm pki/encryption.yaml", "lost .*encryption.yaml, and must not restart")]
    [InlineData("rm pki/sa.key", "lost .*sa.key")]
    [InlineData("rm pki/front-proxy-*", "your CA has to issue")]
    [InlineData("echo '# mine' >>audit/policy.yaml", "policy.yaml differs")]
    [InlineData("echo '# mine' >>../systemd/system/kubelet.service", "kubelet.service has been edited")]
    [InlineData("rm super-admin.conf; chmod 400 ../systemd/system/*.service", "^$")]
    public async Task What_may_be_meant_is_named_and_left(string script, string said)
    {
        Run(script);
        var before = _host.Contents();

        Assert.Matches(said, await _host.ApplyAsync(_file));
        Assert.Equal(before, _host.Contents());
    }

    [Theory]
    [InlineData("echo junk >pki/apiserver.crt", "^Repair: issue .*apiserver.crt$")]
    [InlineData("chmod 666 manifests/etcd.yaml", "^Repair: chmod 600 .*etcd.yaml$")]
    [InlineData("sed -i s/100m/2/ manifests/kube-scheduler.yaml", "^Upgrade: kube-scheduler resources$")]
    public async Task A_file_that_was_changed_is_named_and_put_back(string script, string step)
    {
        var before = _host.Contents();
        Run(script);

        Assert.Matches(step, Assert.Single(_host.Plan(_file).Steps).Description);
        await _host.ApplyAsync(_file);
        Assert.Equal(before, _host.Contents());
    }

    [Fact]
    public void Without_the_cluster_only_the_file_that_the_host_was_made_from_is_trusted()
    {
        Run("rm manifests/kube-apiserver.yaml");
        var other = _file with { Cluster = _file.Cluster with { ServiceSubnet = "10.48.0.0/16" } };

        Assert.Equal(ChangeKind.Missing, Assert.Single(_host.Compare(_file, clusterAnswers: false).RepairsWithoutCluster()).Kind);
        Assert.Equal(ChangeKind.Blocked, Assert.Single(_host.Compare(other, clusterAnswers: false).RepairsWithoutCluster()).Kind);
    }

    [Fact]
    public async Task A_repair_brings_no_setting_that_a_rollout_has_not_tried()
    {
        var before = _host.Contents();
        Run("rm manifests/kube-scheduler.yaml ../../var/lib/kubelet/config.yaml");

        await _host.Compare(_files.With("maxPods", "extraArgs")).Repair.RunAsync(TestContext.Current.CancellationToken);

        Assert.Equal(before, _host.Contents());
    }

    [Fact]
    public void A_repair_shows_the_restarts_that_it_leads_to()
    {
        Run("rm manifests/kube-scheduler.yaml ../../var/lib/kubelet/config.yaml");
        var file = _files.With("maxPods", "extraArgs");

        var repair = _host.Plan(file).Steps.Single(step => step.Action == StepAction.Repair);

        Assert.Equal(["kubelet", "kube-scheduler"], repair.Effect.Restarts);
    }

    [Fact]
    public async Task A_link_to_a_key_that_is_not_mounted_stays()
    {
        Run("ln -sf $PWD/unmounted/key pki/apiserver.key");

        Assert.Matches("link that leads nowhere", await _host.ApplyAsync(_file));
        Assert.NotNull(new FileInfo(Paths.Pki("apiserver.key")).LinkTarget);
    }

    [Fact]
    public void What_is_stored_for_nodes_that_join_is_compared_too()
    {
        _host.StoredKubelet += "\nmaxPods: 1\n";

        Assert.Matches("kubelet-config", Assert.Single(_host.Plan(_file).Steps).Description);
    }

    [Fact]
    public void Only_builds_go_that_are_neither_used_nor_newer_nor_the_rollback()
    {
        Run(
            """
            mkdir -p ../../opt/ballast/mine ../../usr/local/bin; cd ../../opt/ballast
            for v in 1.0 1.1 1.2 1.3 1.4 1.10; do mkdir $v; echo $v >$v/VERSION; touch $v/ballast; done
            ln -s "$PWD/1.1/ballast" ../../usr/local/bin/old
            echo "Environment=PATH=$PWD/1.2:/bin" >mine/unit; ln -s "$PWD/mine/unit" ../../etc/systemd/system/mine.service
            """
        );
        var (builds, folder) = (new InstalledBuilds(Paths), Paths.Root + InstalledBuilds.Folder);
        Assert.Empty(builds.Unused($"{folder}/1.4/ballast"));

        builds.KeepForRollback($"{folder}/1.0/ballast");
        InstalledBuilds.Remove(Assert.Single(builds.Unused($"{folder}/1.4/ballast")));

        Assert.Equal(
            "1.0 1.1 1.10 1.2 1.4 mine",
            string.Join(' ', Directory.GetDirectories(folder).Select(Path.GetFileName).Order(StringComparer.Ordinal))
        );
    }

    private void Run(string script) => Assert.Null(ShellScript.Run($"cd \"$1\"; {script}", Paths.Kubernetes));
}
