using System.Globalization;
using System.Text;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.Hosts;

/// <summary>
/// The processes of one host of <c>ballast up</c>. They are identified by an environment variable that the host's daemons pass on to all
/// their children, so no process is missed because of a missing pid file, and none of another host or cluster is ever touched.
/// </summary>
public sealed class HostProcesses(HostPaths paths)
{
    /// <summary>Holds the host's root folder.</summary>
    public const string Marker = "BALLAST_HOST";

    /// <summary>The component that stands in for a machine's watchdog. A pause spares it.</summary>
    public const string Watchdog = "watchdog";

    private const string Container = "container";

    private const int Sigcont = 18;
    private const int Sigkill = 9;
    private const int Sigpwr = 30;
    private const int Sigstop = 19;
    private const int Sigterm = 15;
    private const int Sigusr2 = 12;

    /// <summary>Stop order: supervisors first, dependencies last.</summary>
    private static readonly string[][] StopOrder =
    [
        ["supervisor", Watchdog],
        ["kubelet", HostContainerd.Component],
        [Container],
        [EtcdHostRole.WitnessComponent, "backup-controller", "kube-scheduler", "kube-controller-manager"],
        ["virtual-address", "bird", "kube-proxy"],
        ["load-balancer"],
        ["kube-apiserver"],
        ["etcd"],
    ];

    private static readonly TimeSpan UntilReaped = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(50);

    private readonly HostContainerd _containerd = new(paths);

    /// <summary>All current processes, except those in containers.</summary>
    public IReadOnlyList<HostProcess> List()
    {
        // Preceded by a NUL, so that the end of another variable's value does not count.
        var marker = Encoding.UTF8.GetBytes($"\0{Marker}={paths.Root}\0");
        var found = new List<HostProcess>();
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            if (
                !int.TryParse(Path.GetFileName(folder), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                || id == Environment.ProcessId
            )
                continue;
            try
            {
                ReadOnlySpan<byte> environment = [0, .. File.ReadAllBytes(folder + "/environ")];
                if (environment.IndexOf(marker) < 0 || (IsInPod(folder) && !IsInPod("/proc/self")))
                    continue;
                var stat = File.ReadAllText(folder + "/stat");
                var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
                if (fields[0] == "Z")
                    continue;
                var command = File.ReadAllText(folder + "/cmdline").Split('\0', StringSplitOptions.RemoveEmptyEntries);
                found.Add(new(id, ComponentOf(command), long.Parse(fields[19], CultureInfo.InvariantCulture), fields[0] == "T"));
            }
            catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
            {
                // The process exited while being inspected, or belongs to someone else.
            }
        }
        return found;
    }

    /// <summary>Sends SIGTERM in a safe order, then SIGKILL to any process still running after its <paramref name="grace"/>.</summary>
    public async Task StopAsync(TimeSpan grace, TimeProvider time, CancellationToken cancel)
    {
        foreach (var components in StopOrder)
        {
            SignalAll(Sigterm, p => components.Contains(p.Component));
            // A paused process takes the signal once it runs again.
            SignalAll(Sigcont, p => components.Contains(p.Component));
            await GoneAsync(p => components.Contains(p.Component), grace, time, cancel);
        }
        await KillAsync(time, cancel);
    }

    /// <summary>Tells the kubelet that the machine is going down, and waits until it has stopped its pods and exited.</summary>
    public async Task ShutDownPodsAsync(TimeSpan within, TimeProvider time, CancellationToken cancel)
    {
        Resume();
        SignalAll(Sigkill, p => p.Supervises("kubelet"));
        SignalAll(Sigpwr, p => p.Component == "kubelet");
        await GoneAsync(p => p.Component == "kubelet", within, time, cancel);
    }

    /// <summary>SIGTERM to a daemon and its supervisor, SIGKILL after <paramref name="grace"/>. Its children keep running.</summary>
    /// <param name="daemon"><c>kubelet</c>.</param>
    /// <param name="grace">How long it may take to exit gracefully.</param>
    public async Task StopDaemonAsync(string daemon, TimeSpan grace, TimeProvider time, CancellationToken cancel)
    {
        // A supervisor passes the signal on, and a second one would end the daemon at once.
        if (SignalAll(Sigterm, p => p.Supervises(daemon)) == 0)
            SignalAll(Sigterm, IsDaemon);
        while (!await GoneAsync(IsDaemon, grace, time, cancel))
            SignalAll(Sigkill, IsDaemon);

        bool IsDaemon(HostProcess process) => process.Component == daemon || process.Supervises(daemon);
    }

    /// <summary>SIGKILL to everything, until nothing is left, not even a mount.</summary>
    public async Task KillAsync(TimeProvider time, CancellationToken cancel)
    {
        // Kill supervisors first, then rescan for processes started in the meantime.
        do
        {
            SignalAll(Sigkill, p => p.Component == "supervisor");
            SignalAll(Sigkill, _ => true);
        } while (!await GoneAsync(_ => true, TimeSpan.FromMilliseconds(500), time, cancel));
        for (var poll = new Poll(PollEvery, UntilReaped, time); ; await poll.NextAsync(cancel))
        {
            try
            {
                _containerd.PowerOff();
                return;
            }
            catch (IOException) when (!poll.IsOver)
            {
                // A cgroup stays busy for a moment after its last process.
            }
        }
    }

    public void Pause() => SignalAll(Sigstop, p => p.Component != Watchdog);

    public void Resume() => SignalAll(Sigcont, _ => true);

    /// <summary>Sends a signal to the processes of one component. False if there is none.</summary>
    /// <param name="component"><c>kube-scheduler</c>.</param>
    /// <param name="signal">The signal to send.</param>
    public bool Signal(string component, ComponentSignal signal) =>
        SignalAll(
            signal switch
            {
                ComponentSignal.Stop => Sigterm,
                ComponentSignal.Kill => Sigkill,
                ComponentSignal.Pause => Sigstop,
                _ => Sigcont,
            },
            p => p.Component == component
        ) > 0;

    /// <summary>Tells one process of a component to read its configuration again (SIGUSR2), if it is there.</summary>
    public void Reload(string component, int id) => SignalAll(Sigusr2, p => p.Component == component && p.Id == id);

    /// <summary>A pod chooses its own environment and command line, and must not pass for a daemon by them.</summary>
    private static bool IsInPod(string process) =>
        File.ReadAllText(process + "/cgroup").Split('/').Any(group => group is "kubepods" or "kubepods.slice");

    private IEnumerable<HostProcess> WithContainers() =>
        List()
            .Concat(
                _containerd.Processes().Select(id => new HostProcess(id, Container, StartTicks: 0, Paused: false)).Select(ApartIfSandbox)
            );

    /// <summary>The pause program ignores SIGTERM, so a stop does not wait for it.</summary>
    private static HostProcess ApartIfSandbox(HostProcess process) =>
        process.Command() is ["/pause"] ? process with { Component = "sandbox" } : process;

    private int SignalAll(int signal, Func<HostProcess, bool> which)
    {
        var sent = 0;
        foreach (var process in WithContainers().Where(which))
        {
            if (Libc.Kill(process.Id, signal) == 0)
                sent++;
        }
        return sent;
    }

    private Task<bool> GoneAsync(Func<HostProcess, bool> which, TimeSpan within, TimeProvider time, CancellationToken cancel) =>
        new Poll(PollEvery, within, time).UntilAsync(() => !WithContainers().Any(which), cancel);

    private static string ComponentOf(string[] command) =>
        command switch
        {
            [] => "",
            [var shell, .., var script]
                when shell.EndsWith("sh", StringComparison.Ordinal)
                    && script.Contains("/usr/local/lib/ballast/", StringComparison.Ordinal) => "supervisor",
            [var program, ..] when Path.GetFileName(program) is "sleep" => "supervisor",
            [var program, "lb", "vip", ..] when Path.GetFileName(program) is "ballast" => "virtual-address",
            [var program, var component, ..] when Path.GetFileName(program) is "ballast" => component,
            [var host, var program, var component, ..]
                when Path.GetFileName(host) is "dotnet" && Path.GetFileName(program) is "ballast.dll" => component,
            // Upstream programs that substitute for ours.
            [var program, ..] when Path.GetFileName(program) is "haproxy" => "load-balancer",
            [var program, ..] => Path.GetFileName(program),
        };
}

/// <summary>What <c>ballast component</c> and <c>ballast node</c> can do to a process.</summary>
public enum ComponentSignal
{
    /// <summary>SIGTERM.</summary>
    Stop,

    /// <summary>SIGKILL.</summary>
    Kill,

    /// <summary>SIGSTOP.</summary>
    Pause,

    /// <summary>SIGCONT.</summary>
    Resume,
}
