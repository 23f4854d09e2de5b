using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;

namespace Ballast.Admin.Tests.Setup;

public sealed class HostBackupsTests : IDisposable
{
    private static readonly BackupSettings Settings = new("0 */6 * * *", 28, "https://s3.example.com/bucket/prod?a=b");

    private readonly TemporaryFolder _folder = new();

    private HostPaths Host => new(_folder.Path);

    [Fact]
    public void What_is_applied_is_found_is_not_applied_twice_and_is_removed()
    {
        Assert.Null(BackupSettings.Find(Host));
        Assert.True(Apply(Settings, "key", "credentials"));
        Assert.Equal(Settings, BackupSettings.Find(Host));
        Assert.All([BackupSettings.KeyOn(Host), BackupSettings.S3CredentialsOn(Host), Host.Manifest("backup-controller")], f =>
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(f))
        );
        Assert.False(Apply(Settings, "key", "credentials"));
        Assert.True(Apply(Settings, "another", "credentials"));
        Assert.True(Apply(Settings with { Keep = 3 }, "another", "credentials"));
        Assert.Equal(3, BackupSettings.Find(Host)!.Keep);
        Assert.True(new HostBackups(Host).Remove());
        Assert.Null(BackupSettings.Find(Host));
        Assert.False(File.Exists(BackupSettings.KeyOn(Host)));
        Assert.False(new HostBackups(Host).Remove());
    }

    [Fact]
    public void A_kubelet_that_starts_the_pod_just_after_its_removal_does_not_create_the_kubeconfig()
    {
        Apply(Settings, "key", "credentials");

        var volumes = ManifestDifference.Read(Host.Manifest("backup-controller")).Spec.Volumes;

        Assert.Equal("File", volumes.Single(volume => volume.Name == "kubeconfig").HostPath.Type);
    }

    [Fact]
    public void The_manifest_names_volumes_only_while_they_are_backed_up()
    {
        Apply(Settings with { Volumes = true }, "key", "credentials");
        Assert.True(BackupSettings.Find(Host)!.Volumes);
        Assert.Contains("--volumes=true", File.ReadAllText(Host.Manifest("backup-controller")), StringComparison.Ordinal);
        Assert.True(Apply(Settings, "key", "credentials"));
        Assert.DoesNotContain("--volumes", File.ReadAllText(Host.Manifest("backup-controller")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("new=\nold=\n", "old=", "new=\nold=\n")]
    [InlineData("new=\nold=\n", "new=", "new=\nold=\n")]
    [InlineData("old=\nnew=\n", "new=\nold=", "old=\nnew=\n")]
    [InlineData("new=\nold=\n", "own=", "own=\nnew=\nold=\n")]
    [InlineData("old=\n", "own=\n", "own=\n")]
    public void No_key_file_undoes_a_rotation(string present, string given, string expected)
    {
        Apply(Settings, present, "credentials");
        Apply(Settings, given, "credentials");
        Assert.Equal(expected, File.ReadAllText(BackupSettings.KeyOn(Host)));
    }

    [Fact]
    public void The_manifest_holds_no_secret_and_mounts_what_it_needs()
    {
        Apply(Settings with { Target = "/mnt/backups" }, "hush", null);
        var manifest = File.ReadAllText(Host.Manifest("backup-controller"));
        Assert.DoesNotContain("hush", manifest, StringComparison.Ordinal);
        Assert.DoesNotContain("s3-credentials", manifest, StringComparison.Ordinal);
        Assert.Contains("path: /mnt/backups", manifest, StringComparison.Ordinal);
        Assert.Contains("--etcd-servers=https://10.0.0.1:2379,https://10.0.0.2:2379", manifest, StringComparison.Ordinal);
        Apply(Settings, "hush", "quiet");
        Assert.Contains(
            $"--s3-credentials={BackupSettings.S3CredentialsOn(Host)}",
            File.ReadAllText(Host.Manifest("backup-controller")),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_external_etcd_is_reached_as_the_API_server_reaches_it()
    {
        var cluster = new ClusterConfiguration
        {
            ExternalEtcd = new(
                ["https://etcd.example:2379"],
                "/etc/kubernetes/pki/etcd/ca.crt",
                "/srv/etcd/client.crt",
                "/srv/etcd/client.key"
            ),
            ApiServerArguments = [new("etcd-prefix", "/prod")],
        };
        Apply(Settings, "hush", "quiet", cluster);
        var manifest = File.ReadAllText(Host.Manifest("backup-controller"));
        Assert.All(
            [
                $"--etcd-cafile={Host.Pki("etcd/ca.crt")}",
                $"--etcd-certfile={_folder.Path}/srv/etcd/client.crt",
                $"--etcd-keyfile={_folder.Path}/srv/etcd/client.key",
                "--etcd-prefix=/prod",
                $"path: {_folder.Path}/srv/etcd\n",
            ],
            text => Assert.Contains(text, manifest, StringComparison.Ordinal)
        );
    }

    public void Dispose() => _folder.Dispose();

    private bool Apply(BackupSettings settings, string key, string? s3Credentials, ClusterConfiguration? cluster = null) =>
        new HostBackups(Host).Apply(
            settings,
            new HostFiles(cluster ?? new(), new("control-plane-1", IPAddress.Loopback, Host), TimeProvider.System),
            ["https://10.0.0.1:2379", "https://10.0.0.2:2379"],
            key,
            s3Credentials
        );
}
