using System.Threading.Channels;
using Ballast.ComponentBase.Configuration;
using Ballast.Kubelet.Pods;

namespace Ballast.Kubelet.StaticPods;

/// <summary>
/// The static pods that a folder's manifests describe. The folder is watched, and read again now and then because a
/// watch can miss things. A file that cannot be read is named in the log, and the pod it last described stays.
/// </summary>
/// <param name="checkFrequency">How often the folder is read without a sign of change.</param>
internal sealed class ManifestFolder(
    string path,
    ManifestReader reader,
    TimeSpan checkFrequency,
    TimeProvider time,
    ILogger<ManifestFolder> logger
)
{
    // An editor or a copy touches a file several times; half-written files are read once they stop changing.
    private static readonly TimeSpan Settle = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<string, (string Text, StaticPod? Pod)> _files = [];
    private readonly Dictionary<string, string> _refused = []; // Why, by file.
    private IReadOnlyCollection<string> _known = [];

    /// <summary>Raised after every reading, with a sentence for each file that does not have the effect that its author expects.</summary>
    public event Action<IReadOnlyList<string>>? Ignored;

    /// <summary>Raised with <see cref="Pods"/> after every reading.</summary>
    public event Action<IReadOnlyList<StaticPod>>? WasRead;

    /// <summary>The pods as last read.</summary>
    public IReadOnlyList<StaticPod> Pods => [.. _files.Values.Select(f => f.Pod).OfType<StaticPod>()];

    /// <summary>
    /// Calls the workers for every change until cancelled. The first reading is done when <paramref name="ready"/> is called.
    /// </summary>
    public async Task RunAsync(Action<StaticPod> update, Action<string> remove, Action ready, CancellationToken cancel)
    {
        var changed = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
        using var watcher = Watch(() => changed.Writer.TryWrite(true));
        Read(update, remove);
        ready();
        while (true)
        {
            using (var wait = CancellationTokenSource.CreateLinkedTokenSource(cancel))
            {
                await Task.WhenAny(changed.Reader.WaitToReadAsync(wait.Token).AsTask(), Task.Delay(checkFrequency, time, wait.Token));
                await wait.CancelAsync();
            }
            cancel.ThrowIfCancellationRequested();
            if (changed.Reader.TryRead(out _))
                await Task.Delay(Settle, time, cancel);
            Read(update, remove);
        }
    }

    /// <summary>Reads the folder, and reports what is new and what is gone.</summary>
    public void Read(Action<StaticPod> update, Action<string> remove)
    {
        ReadFiles();
        WasRead?.Invoke(Pods);
        Ignored?.Invoke([.. Shadowed(), .. Refused()]);
        // Two files may claim one pod; the first by name has it.
        var pods = new Dictionary<string, StaticPod>();
        foreach (var (file, (_, pod)) in _files.OrderBy(f => f.Key, StringComparer.Ordinal))
        {
            if (pod is not null && !pods.Values.Any(p => p.FullName == pod.FullName))
                pods[pod.Metadata.Uid] = pod;
            else if (pod is not null && !pods.ContainsKey(pod.Metadata.Uid))
                logger.LogError("Manifest describes a pod that another file describes already, skipping {File} {Pod}", file, pod.FullName);
        }
        // Removals first, so that a changed pod's predecessor is already terminating.
        foreach (var gone in _known.Except(pods.Keys).ToList())
            remove(gone);
        foreach (var added in pods.Keys.Except(_known).ToList())
            update(pods[added]);
        _known = [.. pods.Keys];
    }

    private IEnumerable<string> Shadowed() =>
        from file in _files.OrderBy(f => f.Key, StringComparer.Ordinal)
        where file.Value.Pod is not null
        group file.Key by file.Value.Pod!.FullName into same
        from other in same.Skip(1)
        select $"{same.First()} shadows {other}: both describe one pod, so move one out of the folder";

    /// <summary>A file that was never meant to be a manifest, like a README, is only logged.</summary>
    private IEnumerable<string> Refused() =>
        from file in _refused.OrderBy(f => f.Key, StringComparer.Ordinal)
        where _files.ContainsKey(file.Key) && Path.GetExtension(file.Key) is ".yaml" or ".yml" or ".json"
        select $"{file.Key} is not valid: {file.Value}";

    private void ReadFiles()
    {
        var seen = new HashSet<string>();
        foreach (var file in List())
        {
            seen.Add(file);
            string text;
            try
            {
                text = ConfigurationFile.ReadText(file);
            }
            catch (IOException e)
            {
                logger.LogError("Can't read manifest, its pod stays as it was {File}: {Error}", file, e.Message);
                continue;
            }
            if (_files.TryGetValue(file, out var before) && before.Text == text)
                continue;
            try
            {
                var (pod, warnings) = reader.Read(text, file, time.GetUtcNow());
                _files[file] = (text, pod);
                foreach (var warning in warnings)
                    logger.LogWarning("{Warning}", warning);
                _refused.Remove(file);
                logger.LogInformation("Read static pod manifest {File}", file);
            }
            catch (FormatException e)
            {
                _files[file] = (text, before.Pod);
                _refused[file] = e.Message;
                logger.LogError(
                    "Could not process manifest {Outcome} {File}: {Error}",
                    before.Pod is null ? "and it is skipped" : "and its pod stays as it was",
                    file,
                    e.Message
                );
            }
        }
        foreach (var gone in _files.Keys.Where(f => !seen.Contains(f)).ToList())
            _files.Remove(gone);
    }

    private IEnumerable<string> List()
    {
        try
        {
            return [.. Directory.EnumerateFiles(path).Where(f => !Path.GetFileName(f).StartsWith('.'))];
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logger.LogError("Unable to read config path {Path}: {Error}", path, e.Message);
            return _files.Keys.ToList();
        }
    }

    private FileSystemWatcher Watch(Action changed)
    {
        Directory.CreateDirectory(path);
        var watcher = new FileSystemWatcher(path) { NotifyFilter = NotifyFilters.FileName | NotifyFilters.LastWrite | NotifyFilters.Size };
        watcher.Created += (_, _) => changed();
        watcher.Changed += (_, _) => changed();
        watcher.Deleted += (_, _) => changed();
        watcher.Renamed += (_, _) => changed();
        watcher.Error += (_, e) =>
        {
            logger.LogWarning("Watching the manifests failed, reading them again: {Error}", e.GetException().Message);
            changed();
        };
        watcher.EnableRaisingEvents = true;
        return watcher;
    }
}
