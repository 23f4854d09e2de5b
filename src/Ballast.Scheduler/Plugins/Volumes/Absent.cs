namespace Ballast.Scheduler.Plugins.Volumes;

/// <summary>Messages for pods that reference missing objects.</summary>
internal static class Absent
{
    public static string Claim(string name) => $"persistentvolumeclaim \"{name}\" not found";

    public static string Volume(string name) => $"persistentvolume \"{name}\" not found";

    public static string Class(string name) => $"storageclass.storage.k8s.io \"{name}\" not found";
}
