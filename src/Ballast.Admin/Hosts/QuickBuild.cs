namespace Ballast.Admin.Hosts;

/// <summary>
/// What a checkout builds for <c>up</c>: the program without precompilation. It restarts more slowly, and has the same version as the
/// precompiled one, which would therefore never replace it on a machine.
/// </summary>
public static class QuickBuild
{
    public static bool IsIn(string? folder) => File.Exists(Path.Join(folder, "QUICK"));

    /// <exception cref="ClusterException">The folder has a quick build.</exception>
    public static void KeepOffMachines(string? folder)
    {
        if (IsIn(folder))
            throw new ClusterException($"the build in {folder} is not precompiled, so it is only for clusters of 'up'", 2)
            {
                Hint = "run eng/build in the checkout, and then the same command with ./ballast",
            };
    }

    /// <summary>The path of this program, for a host that will go on running it.</summary>
    /// <exception cref="ClusterException">This is a quick build, and the host is a machine.</exception>
    public static string ProgramFor(HostPaths host)
    {
        if (host.Root == "/")
            KeepOffMachines(AppContext.BaseDirectory);
        return Environment.ProcessPath!;
    }
}
