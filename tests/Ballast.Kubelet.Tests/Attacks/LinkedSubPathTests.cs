using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Volumes;

namespace Ballast.Kubelet.Tests.Attacks;

/// <summary>One container of a pod plants a link in a volume, and another mounts that as its subPath.</summary>
public sealed class LinkedSubPathTests : IDisposable
{
    private readonly TempFolder _temp = new();

    public LinkedSubPathTests()
    {
        Directory.CreateDirectory(_temp["host/secret"]);
        Directory.CreateDirectory(_temp["volume/data/own"]);
    }

    public void Dispose()
    {
        MountTable.UnmountBelow(_temp.Path);
        _temp.Dispose();
    }

    [Theory]
    [InlineData(true, "link")]
    [InlineData(false, "link")]
    [InlineData(false, "link/secret")]
    [InlineData(false, "link/new")]
    public void No_link_leads_out_of_the_volume(bool isAbsolute, string subPath)
    {
        Directory.CreateSymbolicLink(_temp["volume/link"], isAbsolute ? _temp["host"] : "../host");

        Assert.Throws<RuntimeException>(() => Mounts.BindBeneath(_temp["volume"], subPath, _temp["target"]));

        Assert.Equal([_temp["host/secret"]], Directory.GetFileSystemEntries(_temp["host"]));
    }

    [Fact]
    public void A_swap_after_the_check_changes_nothing()
    {
        using var volume = PathHandle.Open(_temp["volume"]);
        using var held = volume.OpenBeneath("data");

        Directory.Move(_temp["volume/data"], _temp["volume/moved"]);
        Directory.CreateSymbolicLink(_temp["volume/data"], _temp["host"]);
        Mounts.BindPrivate(held.Path, _temp["target"]);

        Assert.Equal([_temp["target/own"]], Directory.GetFileSystemEntries(_temp["target"]));
    }
}
