using System.Security.Cryptography;
using System.Text;
using Ballast.Kubelet.Tests.Cri;
using k8s.Models;

namespace Ballast.Kubelet.Tests.Volumes;

/// <summary>What the conformance tests of 1.37 demand of projected ClusterTrustBundles, of a whole kubelet.</summary>
public sealed class TrustBundleTests : KubeletOnFakeCri
{
    public override async ValueTask DisposeAsync()
    {
        await StopAsync();
        ComponentBase.Linux.MountTable.UnmountBelow(Folder.Path);
        await base.DisposeAsync();
    }

    [Theory]
    [InlineData("name: old", "old")]
    [InlineData("signerName: a.b/one, labelSelector: {matchLabels: {live: 'yes'}}", "new next")]
    [InlineData("signerName: a.b/one, labelSelector: {}", "new next old")]
    [InlineData("signerName: a.b/one, optional: true", "")]
    [InlineData("signerName: a.b/none, labelSelector: {}, optional: true", "")]
    public async Task A_pod_gets_the_bundles_that_it_selects(string selection, string bundles)
    {
        await StartAsync();

        var pod = await RunPodAsync("pod", Mounting(selection));

        Assert.Equal(bundles, BundlesIn(pod, 0));
    }

    [Fact]
    public async Task Each_volume_has_its_own_and_one_may_have_more_than_a_hundred()
    {
        await StartAsync();
        for (var i = 0; i < 150; i++)
            await PublishAsync($"many-{i}", "a.b/many", "yes");

        var pod = await RunPodAsync("pod", Mounting("name: other", "signerName: a.b/many, labelSelector: {}"));

        Assert.Equal(("other", 150), (BundlesIn(pod, 0), BundlesIn(pod, 1).Split(' ').Length));
    }

    [Theory]
    [InlineData("name: none", "clustertrustbundle \"none\" not found")]
    [InlineData("signerName: a.b/one, labelSelector: {matchLabels: {live: maybe}}", "matched zero ClusterTrustBundles")]
    public async Task A_missing_bundle_keeps_the_pod_from_starting(string selection, string why)
    {
        await StartAsync();

        await CreatePodAsync("pod", Mounting(selection));

        await UntilEventAsync("FailedMount", why);
        Assert.Empty(Fake.Sandboxes);
    }

    private static string Mounting(params string[] selections)
    {
        var mounts = selections.Select((_, i) => $"{{name: v{i}, mountPath: /v{i}}}");
        var volumes = selections.Select((by, i) => $"{{name: v{i}, projected: {{sources: [{{clusterTrustBundle: {{path: ca, {by}}}}}]}}}}");
        return $"containers: [{{name: app, image: image, volumeMounts: [{string.Join(", ", mounts)}]}}]\nvolumes: [{string.Join(", ", volumes)}]";
    }

    private async Task StartAsync()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "a projected volume is mounted, which takes root");
        await PublishAsync("old", "a.b/one", "no");
        await PublishAsync("new", "a.b/one", "yes");
        await PublishAsync("next", "a.b/one", "yes");
        await PublishAsync("other", "a.b/two", "yes");
        Run(Runtime);
    }

    /// <summary>Its one certificate is its name.</summary>
    private Task<V1ClusterTrustBundle> PublishAsync(string name, string signer, string live) =>
        Client
            .Resources<V1ClusterTrustBundle>()
            .CreateAsync(
                new()
                {
                    Metadata = new()
                    {
                        Name = name,
                        Labels = new Dictionary<string, string> { ["live"] = live },
                    },
                    Spec = new()
                    {
                        SignerName = signer,
                        TrustBundle = PemEncoding.WriteString("CERTIFICATE", Encoding.ASCII.GetBytes(name)),
                    },
                },
                Cancel
            );

    private string BundlesIn(V1Pod pod, int volume) =>
        string.Join(
            ' ',
            File.ReadLines(Folder[$"pods/{pod.Uid()}/volumes/kubernetes.io~projected/v{volume}/ca"])
                .Where(line => !line.StartsWith('-'))
                .Select(line => Encoding.ASCII.GetString(Convert.FromBase64String(line)))
                .Order(StringComparer.Ordinal)
        );
}
