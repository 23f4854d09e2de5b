using Ballast.Admin;
using Ballast.Laboratory.ClusterFiles;
using Ballast.Laboratory.Clusters;

namespace Ballast.Laboratory.Tests.ClusterFiles;

public sealed class UpFileTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Every_option_can_be_in_the_file()
    {
        var given = new HashSet<string>();
        var options = Read(
            "name: test\ncontrolPlanes: 5\nworkers: 0\nzones: 2\ntopology: external\nkeyAlgorithm: RSA-2048\nallowEvenEtcd: true\n"
                + "network: loopback\n",
            given
        );
        Assert.Equal(
            new ClusterOptions
            {
                Name = "test",
                ControlPlanes = 5,
                Workers = 0,
                Zones = 2,
                Topology = Topology.External,
                KeyAlgorithm = Admin.Pki.KeyAlgorithm.Rsa2048,
                AllowEvenEtcd = true,
                Network = HostNetworkKind.Loopback,
            },
            options
        );
        Assert.Equal(
            ["--allow-even-etcd", "--control-planes", "--key-algorithm", "--name", "--network", "--topology", "--workers", "--zones"],
            given.Order(StringComparer.Ordinal)
        );
    }

    [Theory]
    [InlineData("name: a\nworker: 2\n", "line 2: worker: unknown field, did you mean workers?")]
    [InlineData("workers: two\n", "line 1: workers: \"two\" is not a whole number")]
    [InlineData("topology: flat\n", "line 1: topology: \"flat\" is not supported: use stacked or external")]
    [InlineData("topology: 7\n", "line 1: topology: \"7\" is not supported")]
    [InlineData("workers: [1]\n", "line 1: workers: must be a whole number")]
    [InlineData("workers: [1\nzones: 2\n", "line 1: workers: not valid YAML: the [ is never closed")]
    [InlineData("zones: 0\n", "line 1: zones: 0 is out of range")]
    [InlineData("- a\n", "must have fields")]
    [InlineData("a: b: c\n", "not valid YAML")]
    [InlineData("", "the file is empty")]
    public void What_is_wrong_is_named_with_its_line(string text, string named) =>
        Assert.Contains(named, Assert.Throws<ClusterException>(() => Read(text, new HashSet<string>())).Message, StringComparison.Ordinal);

    [Fact]
    public void A_final_marker_and_other_spellings_are_read() =>
        Assert.Equal(
            new ClusterOptions
            {
                Workers = 1,
                Tracing = true,
                Topology = Topology.External,
            },
            Read("workers: '1'\ntracing: Yes\ntopology: External\n---\n", new HashSet<string>())
        );

    [Fact]
    public void A_missing_file_is_named() =>
        Assert.Contains(
            "nowhere.yaml",
            Assert.Throws<ClusterException>(() => UpFile.Read("nowhere.yaml")).Message,
            StringComparison.Ordinal
        );

    private ClusterOptions Read(string text, HashSet<string> given)
    {
        var file = Path.Combine(_folder.Path, "cluster.yaml");
        File.WriteAllText(file, text);
        var read = UpFile.Read(file);
        given.UnionWith(read.Given);
        return read.Options;
    }
}
