using System.Runtime.InteropServices;
using Ballast.Client.Events;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Pods;
using k8s.Models;

namespace Ballast.Kubelet.Volumes;

/// <summary>Gives a pod's <c>fsGroup</c> access to a volume.</summary>
internal static class VolumeOwner
{
    private const UnixFileMode Read = UnixFileMode.UserRead | UnixFileMode.GroupRead;
    private const UnixFileMode Write = UnixFileMode.UserWrite | UnixFileMode.GroupWrite;
    private const UnixFileMode Enter = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.SetGroup;

    /// <summary>Null unless every container has the same <c>runAsUser</c>.</summary>
    public static long? OnlyUserOf(V1Pod pod) =>
        (pod.Spec.InitContainers ?? [])
            .Concat(pod.Spec.Containers)
            .Select(container => container.SecurityContext?.RunAsUser ?? pod.Spec.SecurityContext?.RunAsUser)
            .Distinct()
            .ToList()
            is [var only]
            ? only
            : null;

    /// <summary>Applies the pod's <c>fsGroup</c> to a writable volume, as its <c>fsGroupChangePolicy</c> says.</summary>
    /// <remarks>As upstream, the pod starts even if files refuse, as those of an NFS export with <c>root_squash</c> do.</remarks>
    public static void Give(string folder, V1Pod pod, PodEnvironment environment, CancellationToken cancel)
    {
        if (pod.Spec.SecurityContext is not { FsGroup: { } group } security)
            return;
        var rootMatches = FileStatus.Of(folder)?.Group == group && File.GetUnixFileMode(folder).HasFlag(Read | Write | Enter);
        if (rootMatches && security.FsGroupChangePolicy == "OnRootMismatch")
            return;
        var files = 0L;
        var logger = environment.Logs.CreateLogger<PodWorker>();
        using var reports = environment.Time.CreateTimer(_ => Report(), null, TimeSpan.FromSeconds(30), TimeSpan.FromMinutes(1));
        if (Give(folder, group, writable: true, () => Interlocked.Increment(ref files), cancel) is { } refusal)
            logger.LogWarning("Not all files of a volume of pod {Pod} got its fsGroup: {Error}", pod.Metadata.Name, refusal);

        void Report() =>
            environment.Events.Record(
                pod,
                null,
                EventType.Warning,
                "VolumePermissionChangeInProgress",
                $"Setting volume ownership for {folder}, processed {Interlocked.Read(ref files)} files. "
                    + "Consider fsGroupChangePolicy: OnRootMismatch"
            );
    }

    /// <summary>Files created later belong to the group too. No link is followed, even if another pod adds it meanwhile.</summary>
    /// <returns>Why the first file that could not be changed refused; null if all were changed.</returns>
    public static string? Give(string folder, long group, bool writable, CancellationToken cancel = default) =>
        Give(folder, group, writable, () => { }, cancel);

    private static string? Give(string folder, long group, bool writable, Action onFile, CancellationToken cancel)
    {
        string? refusal = null;
        var more = writable ? Read | Write : Read;
        using var root = PathHandle.Open(folder);
        var folders = new Stack<string>(["."]);
        while (folders.TryPop(out var path))
        {
            using var parent = root.TryOpenDirect(path);
            foreach (var name in parent is null ? [] : Directory.EnumerateFileSystemEntries(parent.Path).Select(e => Path.GetFileName(e)))
            {
                cancel.ThrowIfCancellationRequested();
                onFile();
                using var entry = parent!.TryOpenDirect(name);
                if (entry is null)
                {
                    using var link = parent.TryOpenLink(name);
                    if (link is not null)
                        Change(link, UnixFileMode.None);
                    continue;
                }
                var isFolder = Directory.Exists(entry.Path);
                Change(entry, isFolder ? more | Enter : more);
                if (isFolder)
                    folders.Push(Path.Combine(path, name));
            }
        }
        // Last, because OnRootMismatch takes it as the sign that everything was done.
        Change(root, more | Enter);
        return refusal;

        void Change(PathHandle file, UnixFileMode added)
        {
            const uint Same = uint.MaxValue;
            if (Libc.ChangeOwner(file.Path, Same, (uint)group) != 0)
                refusal ??= $"{folder} cannot be given to the group {group}: {Marshal.GetLastPInvokeErrorMessage()}";
            try
            {
                // After the change of owner, which clears the setgid bit.
                if (added != UnixFileMode.None)
                    File.SetUnixFileMode(file.Path, File.GetUnixFileMode(file.Path) | added);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                refusal ??= e.Message;
            }
        }
    }
}
