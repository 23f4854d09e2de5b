namespace Ballast.Admin.Hosts;

/// <summary>Keeps a second command from changing the machine that it runs on.</summary>
internal static class HostLock
{
    /// <exception cref="ClusterException">Another command holds the lock, or a restore has to be finished first.</exception>
    public static IDisposable Take(HostPaths paths)
    {
        var held = TakeWhileRestoring(paths);
        try
        {
            RestoreJournals.Of(paths).RefuseUnfinished();
            return held;
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    /// <summary>Like <see cref="Take"/>, for operations allowed during a restore.</summary>
    public static IDisposable TakeWhileRestoring(HostPaths paths) =>
        TryTake(paths, ".ballast.lock") ?? throw ClusterException.Locked(HostIdentity.NodeName(paths) ?? paths.Root);

    /// <returns>Null if another command holds the lock of this name.</returns>
    public static IDisposable? TryTake(HostPaths paths, string name)
    {
        try
        {
            return new FileStream(Path.Combine(paths.Kubernetes, name), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException)
        {
            return null;
        }
    }
}
