using Ballast.ComponentBase.Linux;

namespace Ballast.ComponentBase.Tests.Linux;

public sealed class SpareMemoryTests : IDisposable
{
    private readonly DirectoryInfo _mount = Directory.CreateTempSubdirectory("ballast-cgroup-");

    public void Dispose() => _mount.Delete(recursive: true);

    [Theory]
    [InlineData("900", "max", 400)]
    [InlineData("max", "700", 200)]
    public void With_v2_cached_files_are_spare_unless_they_are_mapped(string max, string high, long spare)
    {
        Write(("cgroup.controllers", "memory"), ("a/memory.max", max), ("a/memory.high", high), ("a/memory.current", "800"));
        Write(("a/memory.stat", "anon 400\nfile_mapped 100\ninactive_file 150\nactive_file 250"));

        Assert.Equal(spare, new Cgroup("/a", _mount.FullName).Spare());
        Assert.Equal(long.MaxValue, new Cgroup("/a", _mount.FullName).Parent!.Spare());
    }

    [Fact]
    public void With_v1_the_groups_below_count_too()
    {
        Write(("memory/a/memory.limit_in_bytes", "900"), ("memory/a/memory.usage_in_bytes", "800"));
        Write(("memory/a/memory.stat", "active_file 1\ntotal_mapped_file 100\ntotal_inactive_file 150\ntotal_active_file 250"));

        Assert.Equal(400, new Cgroup("/a", _mount.FullName).Spare());
    }

    private void Write(params (string File, string Text)[] files)
    {
        foreach (var (file, text) in files)
            AtomicFile.Write(Path.Combine(_mount.FullName, file), text + "\n", AtomicFile.Public);
    }
}
