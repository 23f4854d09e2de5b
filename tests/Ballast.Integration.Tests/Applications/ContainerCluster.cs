using Ballast.Integration.Tests.Clusters;
using Ballast.Kubelet.Containerd;

namespace Ballast.Integration.Tests.Applications;

/// <summary>
/// One control plane and two workers that run real containers, with an image of Debian's busybox on all three. Its nodes can reach
/// registries, so tests name only images below <c>localhost</c>.
/// </summary>
public sealed class ContainerCluster : IAsyncLifetime
{
    /// <summary>Has every applet of busybox in <c>/bin</c>, and a <c>/tmp</c>.</summary>
    public const string Image = "localhost/busybox:1";

    private const string Busybox = "/bin/busybox";

    private static readonly string[] Refusals = ["containers cannot run here", "allows no network namespaces"];

    private TestCluster? _cluster;
    private FakeResolver? _resolver;
    private string _obstacle = $"{Busybox} is missing: ballast install-packages busybox-static";

    /// <summary>Skips the test on a machine that cannot run containers.</summary>
    public TestCluster Cluster
    {
        get
        {
            Assert.SkipWhen(_cluster is null, _obstacle);
            return _cluster;
        }
    }

    public async ValueTask InitializeAsync()
    {
        if (!File.Exists(Busybox))
            return;
        try
        {
            _cluster = await TestCluster.UpOnDiskAsync(
                "--control-planes",
                "1",
                "--network",
                "namespaces",
                "--runtime",
                "containerd",
                "--dual-stack"
            );
        }
        catch (InvalidOperationException e) when (Refusals.Any(words => e.Message.Contains(words, StringComparison.Ordinal)))
        {
            _obstacle = e.Message;
            return;
        }
        _resolver = new(_cluster);
        await LoadBusyboxAsync(_cluster);
    }

    public static async Task LoadBusyboxAsync(TestCluster cluster)
    {
        var archive = Path.Combine(cluster.DataDirectory, "busybox.tar");
        await WriteBusyboxAsync(archive, Image);
        (await cluster.BallastAsync("image", "load", archive)).MustSucceed();
    }

    public ValueTask DisposeAsync()
    {
        _resolver?.Dispose();
        return _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    /// <summary>Writes an archive for <c>ballast image load</c>. Each name makes another image.</summary>
    public static Task WriteBusyboxAsync(string path, string image, string? architecture = null) =>
        BusyboxImage.WriteAsync(Busybox, path, image, architecture, CancellationToken.None);
}

[CollectionDefinition(Name)]
[Trait("Shares", nameof(ContainerCluster))]
public sealed class OneContainerCluster : ICollectionFixture<ContainerCluster>
{
    public const string Name = "one cluster with containers";
}
