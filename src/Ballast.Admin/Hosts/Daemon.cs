using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.Hosts;

/// <summary>
/// A program that is to run on a host as long as the host does. On a machine of its own systemd supervises it; elsewhere a small shell
/// script in a session of its own restarts it whenever it exits. The script outlives the command that started it, and its terminal.
/// </summary>
/// <remarks>A supervisor of our own would be one more process on each host, and nothing would supervise it.</remarks>
/// <param name="Name"><c>kubelet</c>.</param>
/// <param name="Command">The program and its arguments.</param>
public sealed record Daemon(string Name, IReadOnlyList<string> Command)
{
    private const string CaFolder = "/etc/ssl/certs";
    private const string CaBundle = $"{CaFolder}/ca-certificates.crt";

    /// <summary>It is ended with SIGKILL: it may lose a SIGTERM, and if it were left it would pass for the script.</summary>
    private const string StartRenewal = "( export RENEWAL_OF=$$; renew ) & renewal=$!";

    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AnnouncersLead = TimeSpan.FromSeconds(1);

    /// <summary>Another daemon, which is started and restarted with this one.</summary>
    public Daemon? Requires { get; init; }

    /// <summary>Another daemon, which draws clients to this one. It hands them to another host before this one restarts.</summary>
    public Daemon? Announcer { get; init; }

    /// <summary>Extra variables for this start alone, which its children inherit. Ignored under systemd.</summary>
    public IReadOnlyList<(string Name, string Value)> Variables { get; init; } = [];

    /// <summary>Enough to send the clients away and hand the address on. Streams that stay open must not hold up the replacement.</summary>
    private TimeSpan BalancersGrace => TimeSpan.FromSeconds(Announcer is null ? 1 : 3);

    /// <summary>The host name that it and its children see, where hosts share a machine; null for the machine's.</summary>
    internal string? HostName { get; init; }

    /// <summary>Its script or unit in full, such as another build wrote it; null for the usual one.</summary>
    public string? Definition { get; init; }

    /// <summary>It runs on a host that Ballast has not set up, which gets nothing else of Ballast's.</summary>
    public bool IsGuest { get; init; }

    /// <summary>The kubelet of an older build, as after a rollback, does not take its name by itself.</summary>
    internal IReadOnlyList<string> Started =>
        Command is [var program, "kubelet", ..] && ComponentLink.Find(program, ["kubelet"]) is { } link
            ? [link, .. Command.Skip(1)]
            : Command;

    private string[] UnderHostName =>
        HostName is null ? [] : ["unshare", "--uts", "sh", "-c", """echo "$0" >/proc/sys/kernel/hostname; exec "$@" """, HostName];

    /// <summary>The file that keeps it running.</summary>
    public string FileOn(HostPaths paths) => SystemdUnit.IsUsedOn(paths) ? new SystemdUnit(this).File : paths.Supervisor(Name);

    /// <summary>Writes the script, or the unit if systemd runs, and starts it, unless it runs already. True if it was started.</summary>
    public bool EnsureRunning(HostPaths paths)
    {
        Requires?.EnsureRunning(paths);
        if (!IsGuest)
            EtcdPurgeGuard.Write(paths);
        if (SystemdUnit.IsUsedOn(paths))
            return new SystemdUnit(this).EnsureRunning();
        var script = paths.Supervisor(Name);
        AtomicFile.Folder(paths.Logs);
        AtomicFile.Write(script, Script(paths), AtomicFile.Secret);
        if (new HostProcesses(paths).List().Any(p => p.Supervises(Name)))
            return false;
        string[] command = ["setsid", "--fork", "sh", script];
        // The network alone: with "ip netns exec" containers would find no cgroups.
        if (File.Exists(paths.NetworkNamespace))
            command = ["nsenter", $"--net={paths.NetworkNamespace}", .. UnderHostName, .. command];
        var launcher = new ProcessSpec(command[0], command[1..]) { Environment = SetVariables, CapturesOutput = false };
        return launcher.Run().Failure is { } failure ? throw new IOException($"{script} could not be started: {failure}") : true;

        void SetVariables(IDictionary<string, string?> environment)
        {
            environment[HostProcesses.Marker] = paths.Root;
            foreach (var (name, value) in Variables)
                environment[name] = value;
            if (paths.Root != "/")
                TuneForSharedMachine(environment);
        }
    }

    /// <summary>Whether it is running with exactly this command.</summary>
    public bool Runs(HostPaths paths) =>
        new HostProcesses(paths).List().Any(p => p.Component == Name && p.Command().SequenceEqual(Command));

    /// <summary>Restarts the daemon with this command, after rewriting its script or unit. Its child processes keep running.</summary>
    public async Task RestartAsync(HostPaths paths, TimeProvider time, CancellationToken cancel)
    {
        if (!IsGuest)
            EtcdPurgeGuard.Write(paths);
        if (Requires is { } required && !required.IsWritten(paths))
            await required.RestartAsync(paths, time, cancel);
        if (SystemdUnit.IsUsedOn(paths))
        {
            new SystemdUnit(this).Restart();
            return;
        }
        // Beside a load balancer that can send its clients away, the announcer waits for that. Beside any other it leaves at once.
        var handedOn = Announcer?.StopAsync(paths, time, cancel) ?? Task.CompletedTask;
        await Task.WhenAny(handedOn, Task.Delay(AnnouncersLead, time, cancel));
        await new HostProcesses(paths).StopDaemonAsync(Name, Name == "load-balancer" ? BalancersGrace : Grace, time, cancel);
        await handedOn;
        EnsureRunning(paths);
        Announcer?.EnsureRunning(paths);
    }

    /// <summary>Stops the daemon, and keeps it from starting at the next boot.</summary>
    public async Task StopAsync(HostPaths paths, TimeProvider time, CancellationToken cancel)
    {
        if (SystemdUnit.IsUsedOn(paths))
            Systemctl.MustRun("disable", "--quiet", "--now", Path.GetFileName(FileOn(paths)));
        else
            await new HostProcesses(paths).StopDaemonAsync(Name, Grace, time, cancel);
    }

    /// <summary>Deletes the unit or the script of a daemon that has stopped.</summary>
    public void Remove(HostPaths paths)
    {
        File.Delete(FileOn(paths));
        if (SystemdUnit.IsUsedOn(paths))
            Systemctl.MustRun("daemon-reload");
    }

    /// <summary>Thirty processes start at once where hosts share a machine. See "Start-up" in docs/reference/benchmarks.md.</summary>
    private static void TuneForSharedMachine(IDictionary<string, string?> environment)
    {
        environment.TryAdd("DOTNET_EnableWriteXorExecute", "0");
        environment.TryAdd("DOTNET_TC_CallCountingDelayMs", $"{3000:x}");
        // Debian's bundle holds every CA of the folder, and the runtime would parse both.
        if (File.Exists(CaBundle) && IsDefault("SSL_CERT_FILE", CaBundle) && IsDefault("SSL_CERT_DIR", CaFolder))
            (environment["SSL_CERT_FILE"], environment["SSL_CERT_DIR"]) = (CaBundle, "/nonexistent");

        bool IsDefault(string name, string value) => !environment.TryGetValue(name, out var set) || set == value;
    }

    /// <summary>Whether the host has exactly this script or unit.</summary>
    public bool IsWritten(HostPaths paths) =>
        File.Exists(FileOn(paths))
        && File.ReadAllText(FileOn(paths)) == (SystemdUnit.IsUsedOn(paths) ? new SystemdUnit(this).Render() : Script(paths));

    private string Script(HostPaths paths)
    {
        if (Definition is not null)
            return Definition;
        var log = paths.DaemonLog(Name);
        var script = EmbeddedScript.Read(
            typeof(Daemon),
            "supervise-daemon.sh",
            new()
            {
                ["name"] = Name,
                ["log"] = Quote(log),
                ["old_log"] = Quote(log + ".1"),
                ["self"] = Quote(paths.Supervisor(Name)),
                ["renewal"] = Renewal(paths),
                ["cpu_policy"] = CpuPolicy(paths),
                ["start_renewal"] = Name == "kubelet" ? StartRenewal : "",
                ["command"] = string.Join(" \\\n    ", Started.Select(Quote)),
                ["rejoin"] = Rejoin(paths),
            }
        );
        return script + "\n";
    }

    /// <summary>Processes that interrupt each other less start sooner. Containers would inherit the policy from containerd.</summary>
    private string CpuPolicy(HostPaths paths) => paths.Root == "/" || Name == "containerd" ? "" : "chrt --batch --pid 0 $$ 2>/dev/null";

    /// <summary>A kubelet that cannot listen exits with 1. In the background, because <c>rejoin</c> replaces this script.</summary>
    private string Rejoin(HostPaths paths)
    {
        if (Name != "kubelet")
            return "";
        return EmbeddedScript.Read(
            typeof(Daemon),
            "rejoin-if-moved.sh",
            new() { ["program"] = Quote(Command[0]), ["root"] = Quote(paths.Root) }
        );
    }

    /// <summary>Only the kubelet's hosts have CAs' keys.</summary>
    private string Renewal(HostPaths paths)
    {
        if (Name != "kubelet")
            return "";
        return EmbeddedScript.Read(
            typeof(Daemon),
            "renew-certificates.sh",
            new()
            {
                ["ca_key"] = Quote(paths.Pki("ca.key")),
                ["etcd_ca_key"] = Quote(paths.Pki("etcd/ca.key")),
                ["program"] = Quote(Command[0]),
                ["root"] = Quote(paths.Root),
            }
        );
    }

    private static string Quote(string word) => $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
