namespace Ballast.Admin.Hosts;

/// <summary>How a hint advises <c>reset</c>. No host can know that its etcd data and its keys are not the last copy.</summary>
public static class ResetAdvice
{
    public static string For(HostPaths paths, bool force = false) =>
        For(EtcdDataFolders.HasData(paths.EtcdData) || File.Exists(paths.Pki("sa.key")), force) + paths.Flags;

    public static string For(bool hasDataOrKeys, bool force = false) =>
        (hasDataOrKeys ? "copy /etc/kubernetes and any data of etcd, in case they are the last, then " : "")
        + $"run ballast reset{(force ? " --force" : "")}";
}
