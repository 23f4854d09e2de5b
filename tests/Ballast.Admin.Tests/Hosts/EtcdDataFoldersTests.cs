using Ballast.Admin.Hosts;

namespace Ballast.Admin.Tests.Hosts;

public sealed class EtcdDataFoldersTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly DirectoryInfo _otherDisk = Directory.CreateDirectory($"/dev/shm/ballast-{Guid.NewGuid():N}");

    public void Dispose()
    {
        _folder.Dispose();
        _otherDisk.Delete(recursive: true);
    }

    [Fact]
    public void Data_is_set_aside_on_its_own_disk_also_behind_a_link()
    {
        var paths = new HostPaths(_folder.Path);
        Assert.Equal(paths.EtcdData + ".before-1", EtcdDataFolders.Beside(paths, "before-1"));
        Directory.CreateDirectory(Path.GetDirectoryName(paths.EtcdData)!);
        Directory.CreateSymbolicLink(paths.EtcdData, _otherDisk.FullName);
        _otherDisk.CreateSubdirectory("member");

        EtcdDataFolders.Move(paths.EtcdData, EtcdDataFolders.Beside(paths, "before-1"));

        Assert.True(EtcdDataFolders.HasData(Path.Combine(_otherDisk.FullName, "etcd.before-1")));
        Assert.Empty(EtcdDataFolders.ContentOf(paths.EtcdData));
    }
}
