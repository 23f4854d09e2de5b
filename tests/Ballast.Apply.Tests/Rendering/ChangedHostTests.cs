using System.Collections;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Phases;
using Ballast.ComponentBase.Linux;
using Ballast.Testing;

namespace Ballast.Apply.Tests.Rendering;

/// <summary>A host made from one file and changed to another equals a host made from that, or the plan names the setting.</summary>
public sealed class ChangedHostTests : IDisposable
{
    private static readonly string[] Fixed =
    [
        "clusterName",
        "podSubnet",
        "serviceSubnet",
        "dnsDomain",
        "encryptionAlgorithm",
        "dataDir",
        "etcd.external",
        "podNetwork.disabled",
        "dns.disabled",
        "proxy.disabled",
        "port",
        "criSocket",
    ];

    private readonly SampleFiles _files = new();

    public static TheoryData<string> Settings => [.. SampleFiles.Settings.Keys];

    public void Dispose() => _files.Dispose();

    [Fact]
    public void Every_setting_of_the_schema_has_a_sample() =>
        Assert.DoesNotContain(SampleFiles.Leaves.Select(leaf => leaf.Path), path =>
            !SampleFiles.Settings.Values.Any(sample => SampleFiles.Sets(sample, path))
        );

    /// <summary>The schema does not describe kubeadm's documents.</summary>
    [Fact]
    public void Every_property_of_the_configuration_has_a_sample()
    {
        var all = SampleFiles
            .Settings.Keys.Select(name => _files.With(name))
            .Select(file => AddonPhase.Without(file.SkipPhases, file.Cluster))
            .ToList();

        var constant = typeof(ClusterConfiguration)
            .GetProperties()
            .Where(property => property.CanWrite)
            .Where(property =>
                all.Select(property.GetValue)
                    .DistinctBy(value => value is IEnumerable list and not string ? list.Cast<object>().Any() : value)
                    .Count() == 1
            );

        Assert.Equal(
            ["VirtualAddress", "Bgp", "AdditionalEndpoints", "FormerIssuers", "WireGuard"],
            constant.Select(property => property.Name)
        );
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public async Task A_setting_is_added_and_removed(string setting)
    {
        using var plain = await FolderHost.MadeFromAsync(_files.With());
        using var set = await FolderHost.MadeFromAsync(_files.With(setting));
        var (without, with) = (plain.Contents(), set.Contents());
        Assert.NotEqual(without, with);
        Assert.Empty(set.Plan(_files.With(setting)).Steps);
        Assert.Equal("", await set.ApplyAsync(_files.With(setting)));

        var (added, removed) = (await plain.ApplyAsync(_files.With(setting)), await set.ApplyAsync(_files.With()));

        Assert.Equal(Fixed.Contains(setting), Names(added, setting));
        Same(Names(added, setting) ? without : with, plain.Contents());
        Same(Names(removed, setting) ? with : without, set.Contents());
    }

    [Fact]
    public async Task Many_settings_change_at_once()
    {
        var random = new Random(Seed.OfThisRun());
        List<string> had = [];
        using var host = await FolderHost.MadeFromAsync(_files.With());
        for (var round = 0; round < 8; round++)
        {
            var wanted = SampleFiles.Settings.Keys.Except(Fixed).Where(_ => random.Next(2) == 0).ToList();

            var said = await host.ApplyAsync(_files.With(wanted));

            had = [.. wanted.Union(had.Where(setting => Names(said, $"{setting} stays")))];
            using var fresh = await FolderHost.MadeFromAsync(_files.With(had));
            Same(fresh.Contents(), host.Contents());
        }
    }

    [Fact]
    public async Task A_new_endpoint_hides_no_other_change()
    {
        using var host = await FolderHost.MadeFromAsync(_files.With());

        Assert.Equal("maxPods", Assert.Single(host.Compare(_files.With("virtualAddress: 10.0.0.10", "maxPods")).Changes()).Text);
    }

    [Theory]
    [InlineData("{}", "+new.test -old.test")]
    [InlineData("controlPlaneEndpoint: old.test", "+new.test")]
    public async Task A_certificate_loses_only_the_SANs_that_nothing_else_needs(string more, string names)
    {
        using var host = await FolderHost.MadeFromAsync(
            _files.With("ClusterConfiguration: {apiServer: {certSANs: [old.test, cp1, 10.0.0.11]}}")
        );
        var file = _files.With("ClusterConfiguration: {apiServer: {certSANs: [new.test]}}", more);

        Assert.EndsWith($"apiserver.crt {names}", Assert.Single(host.Compare(file).Changes()).Text, StringComparison.Ordinal);
        await host.Compare(file).Repair.RunAsync(TestContext.Current.CancellationToken);
        Assert.Empty(host.Compare(file).Changes());
    }

    [Fact]
    public async Task Patches_that_apply_did_not_bring_stay_in_force()
    {
        using var host = await FolderHost.MadeFromAsync(_files.With("patches"));
        File.Delete(Path.Combine(host.Paths.Settings, "copied-files.json"));
        var before = host.Contents();

        Assert.Matches("patch kube-scheduler.yaml is not in the file", await host.ApplyAsync(_files.With()));
        Same(before, host.Contents());
    }

    [Fact]
    public async Task Logins_that_somebody_has_added_outlast_the_registry()
    {
        using var host = await FolderHost.MadeFromAsync(_files.With("login"));
        var logins = Path.Combine(host.Paths.KubeletData, "config.json");
        AtomicFile.Write(logins, "mine", AtomicFile.Secret);

        Assert.Matches("leave .*config.json in force", Assert.Single(host.Plan(_files.With()).Steps).Description);
        await host.ApplyAsync(_files.With());
        Assert.True(File.Exists(logins));
    }

    [Theory]
    [InlineData("v2/hub", true)]
    [InlineData("v2/", false)]
    [InlineData("hub", false)]
    [InlineData("api/v2/hub", false)]
    public void A_mirror_keeps_a_path_below_its_API(string path, bool overrides) =>
        Assert.Equal(
            overrides,
            RegistrySettings
                .FilesOf([new("a.test") { Mirrors = [$"https://b.test/{path}"] }])[0]
                .Text.Contains("override_path", StringComparison.Ordinal)
        );

    [Theory]
    [InlineData("--purge")]
    [InlineData("openssh-server-")]
    [InlineData("a b")]
    [InlineData("./a.deb")]
    [InlineData("lvm*")]
    public void A_package_is_only_a_name(string name) =>
        Assert.Matches("name of one package", Assert.Throws<ClusterException>(() => _files.With($"packages: [g++, '{name}']")).Message);

    private static bool Names(string said, string setting) => said.Contains(setting, StringComparison.OrdinalIgnoreCase);

    /// <summary>The audit policy is the administrator's to edit, so it outlasts the profile, unused.</summary>
    private static void Same(string[] expected, string[] actual)
    {
        var surplus = actual.Except(expected).Where(line => !line.StartsWith("/etc/kubernetes/audit/", StringComparison.Ordinal));
        Assert.Equal(string.Join('\n', expected.Except(actual)), string.Join('\n', surplus));
    }
}
