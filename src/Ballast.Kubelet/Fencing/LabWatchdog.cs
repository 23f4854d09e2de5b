using System.Globalization;
using Ballast.ComponentBase.Processes;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Kubelet.Fencing;

/// <summary>
/// That of a host which shares its machine, as those of <c>up</c> do: the process <c>ballast watchdog</c>, which ends with the host and
/// is not frozen with it. It reads a timestamp of the monotonic clock from the file <c>deadline</c>, and has its id in <c>pid</c>.
/// </summary>
internal sealed class LabWatchdog : IWatchdog
{
    private readonly string _root;
    private readonly TimeProvider _time;

    public LabWatchdog(string root, TimeProvider time)
    {
        _root = root;
        _time = time;
        // Such a host has no /run that a boot would empty.
        if (Directory.Exists(Folder) && !IsRunning())
            Directory.Delete(Folder, recursive: true);
    }

    public string Folder => Path.Combine(_root, "run/ballast/fencing");

    private string Deadline => Path.Combine(Folder, "deadline");

    public async Task PrepareAsync(CancellationToken cancel)
    {
        if (IsRunning())
            return;
        Directory.CreateDirectory(Folder);
        var start = new ProcessSpec("setsid", "--fork", Environment.ProcessPath!, "watchdog", $"--root-dir={_root}")
        {
            CapturesOutput = false,
        };
        var poll = new Poll(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(20), _time);
        if ((await start.RunAsync(cancel)).ExitCode != 0 || !await poll.UntilAsync(IsRunning, cancel))
            throw new IOException("the host's watchdog has not started");
    }

    public void Set(TimeSpan timeout)
    {
        var deadline = _time.GetTimestamp() + (long)timeout.TotalSeconds * _time.TimestampFrequency;
        File.WriteAllText(Deadline + ".new", deadline.ToString(CultureInfo.InvariantCulture));
        File.Move(Deadline + ".new", Deadline, overwrite: true);
    }

    public void Stop() => File.Delete(Deadline);

    public void Dispose() { }

    private bool IsRunning()
    {
        try
        {
            var command = File.ReadAllText($"/proc/{File.ReadAllText(Path.Combine(Folder, "pid"))}/cmdline");
            return command.Contains($"\0watchdog\0--root-dir={_root}\0", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
