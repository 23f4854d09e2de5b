using Ballast.ComponentBase.Linux;
using Xunit;

namespace Ballast.Testing.Files;

/// <summary>
/// Temporary folders for etcd's data. All clusters of a run would share one disk, and miss their deadlines together when it stalls.
/// A killed process loses no more on a disk than in a tmpfs, because the page cache outlives it.
/// </summary>
public static class DataFolder
{
    private const string Tmpfs = "/dev/shm";

    /// <summary>Each member preallocates 128 MB for its log. A container's tmpfs has 64 MB.</summary>
    private const long EnoughBytes = 3L << 30;

    /// <summary>Creates a folder in memory, unless the test is long, TMPDIR is set, or the tmpfs is not fit for a cluster.</summary>
    public static DirectoryInfo Create(string prefix) =>
        !IsLongTest() && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("TMPDIR")) && IsTmpfsUsable()
            ? Directory.CreateDirectory(
                Path.Combine(Tmpfs, prefix + Path.GetRandomFileName()[..6]),
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            )
            : Directory.CreateTempSubdirectory(prefix);

    /// <summary>Those gate a release, so they meet a real disk.</summary>
    private static bool IsLongTest() =>
        (TestContext.Current.Test?.Traits ?? TestContext.Current.TestClass?.Traits)?.GetValueOrDefault("Category")?.Contains("Long")
        == true;

    /// <summary>Hosts run scripts from their folders, which rules out <c>noexec</c>.</summary>
    private static bool IsTmpfsUsable() =>
        MountTable.Read().LastOrDefault(mount => mount[4] == Tmpfs)?[5].Split(',') is ["rw", .. var options]
        && !options.Contains("noexec")
        && new DriveInfo(Tmpfs).AvailableFreeSpace >= EnoughBytes;
}
