using System.Xml.Linq;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Upstream.Suite;

/// <summary>All of upstream's <c>e2e.test</c> that can run without a cloud. A failure that is not on the list fails the part.</summary>
[Trait("Category", "Long")]
public sealed class UpstreamSuiteTests(ITestOutputHelper output)
{
    private const string Beyond = "!Conformance && !NodeConformance && Feature: isEmpty";

    /// <summary>The disruptive tests stop programs over a provider's SSH.</summary>
    private const string Harmless = "!Disruptive && !Flaky";

    private const string Storage = $"{Beyond} && sig-storage && {Harmless}";

    /// <summary>The tests of volume metrics start the hostpath driver too.</summary>
    private const string Csi = "CSI|Volume metrics";

    [Fact]
    public Task Conformance() => RunAsync("conformance", "Conformance");

    [Fact]
    public Task Node_conformance() => RunAsync("node", $"NodeConformance && !Conformance && {Harmless}");

    [Fact]
    public Task Tests_without_a_feature() => RunAsync("general", $"{Beyond} && !sig-storage && {Harmless}");

    [Fact]
    public Task Network_policies() => RunAsync("network-policy", $"Feature: consistsOf NetworkPolicy && {Harmless}");

    [Fact]
    public Task Storage_without_CSI() => RunAsync("storage", Storage, skip: Csi);

    [Fact]
    public Task Storage_with_CSI() => RunAsync("csi", Storage, focus: Csi);

    private async Task RunAsync(string part, string labels, string focus = ".", string skip = "^$")
    {
        var suite = MachineCluster.Given("E2E_TEST", "upstream's e2e.test, with ginkgo and kubectl beside it");
        var images = MachineCluster.Given("E2E_IMAGES", "an archive of the images that e2e.test --list-images names");
        var (notRun, expected) = (KnownDifferences.Read("not-run.txt"), KnownDifferences.Read("expected-failures.txt"));
        var root = Path.GetFullPath("../../..", TestCluster.Program);
        var results = Path.Combine(root, "out/upstream-suite", part);
        await using var cluster = await MachineCluster.CreateAsync([images]);
        // The suite expects a volume to go with its claim, and not a day later.
        await cluster.PatchAsync(
            "/apis/storage.k8s.io/v1/storageclasses/local-path",
            """{"metadata": {"annotations": {"local-path.ballast.dev/keep-deleted": null}}}"""
        );

        var run = await Shell.RunAsync(
            "nsenter",
            [
                $"--net={cluster.Laptop.Site.Network.RouterNamespace}",
                Path.Combine(root, "eng/conformance"),
                suite,
                $"--kubeconfig={cluster.Kubeconfig}",
                $"--results={results}",
                "--parallel=12",
                $"--focus={focus}",
                $"--skip={notRun.Pattern}|{skip}",
                "--",
                $"--ginkgo.label-filter={labels}",
                $"--kubectl-path={Path.Combine(Path.GetDirectoryName(suite)!, "kubectl")}",
            ],
            limit: TimeSpan.FromHours(2)
        );

        output.WriteLine($"{run.Error}{run.Lines.LastOrDefault()}; the log is in {results}");
        var tests = XDocument
            .Load(Path.Combine(results, "junit_01.xml"))
            .Descendants("testcase")
            .ToLookup(test => (string)test.Attribute("status")!, test => (string)test.Attribute("name")!);
        foreach (var name in tests["passed"].Where(expected.Has))
            output.WriteLine($"passed, though it is an expected failure: {name}");
        string[] unexpected = [.. tests.Where(by => by.Key is not ("passed" or "skipped" or "pending")).SelectMany(by => by)];
        Assert.Empty(unexpected.Where(name => !expected.Has(name)).ToList());
        Assert.Contains(tests["passed"], name => name.StartsWith("[It]", StringComparison.Ordinal));
        await cluster.Laptop.MustAsync("ballast status -f cluster.yaml");
        cluster.Laptop.Site.HasPassed = true;
    }
}
