using Ballast.Kubelet.Volumes;

namespace Ballast.Kubelet.Tests.Volumes;

public sealed class NestedMountTests
{
    [Fact]
    public void A_mount_point_outlasts_updates_and_leaves_the_content_alone()
    {
        using var temp = new TempFolder();
        var (folder, file) = (new AtomicFolder(temp["volume"], TimeProvider.System), new VolumeFile([1], UnixFileMode.UserRead));
        folder.Write(new Dictionary<string, VolumeFile> { ["old"] = file });
        foreach (var path in new[] { "run/sockets", "taken", "old", "..data_tmp" })
            folder.AddMountPoint(path);

        folder.Write(new Dictionary<string, VolumeFile> { ["new"] = file, ["taken"] = file });

        Assert.True(Directory.Exists(temp["volume/run/sockets"]));
        Assert.False(Path.Exists(temp["volume/old"]));
        Assert.Equal([1], File.ReadAllBytes(temp["volume/new"]));
    }
}
