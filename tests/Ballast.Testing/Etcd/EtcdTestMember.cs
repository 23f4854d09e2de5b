using System.Diagnostics;
using System.Globalization;

namespace Ballast.Testing.Etcd;

/// <summary>One etcd process that a test may stop, kill or pause.</summary>
public sealed class EtcdTestMember
{
    private const string Executable = "etcd";

    private readonly string _folder;
    private readonly Uri _peerListener;
    private readonly EtcdCertificates? _certificates;
    private Process? _process;

    internal EtcdTestMember(string name, string folder, Uri clientUrl, Uri peerListener, PeerNetwork? peers, EtcdCertificates? certificates)
    {
        Name = name;
        ClientUrl = clientUrl;
        PeerUrl = peers?.Before(peerListener) ?? peerListener;
        _folder = folder;
        _peerListener = peerListener;
        _certificates = certificates;
    }

    public string Name { get; }

    public Uri ClientUrl { get; }

    /// <summary>Where the others find it.</summary>
    public Uri PeerUrl { get; }

    public string DataFolder => Path.Combine(_folder, Name);

    public bool IsRunning => _process is { HasExited: false };

    /// <summary>The size in bytes at which its database is full, from its next start on; 0 for etcd's default.</summary>
    public long Quota { get; set; }

    internal string InitialCluster { get; set; } = "";

    /// <summary>Whether it joins a cluster that runs.</summary>
    internal bool Joins { get; init; }

    /// <summary>The client URL that it tells the cluster, if not the true one.</summary>
    internal Uri? Advertised { get; init; }

    private string LogFile => Path.Combine(_folder, Name + ".log");

    /// <summary>Starts the process, with the data it had. Does not wait until it answers.</summary>
    public void Start()
    {
        if (IsRunning)
            return;
        var start = new ProcessStartInfo("/bin/sh") { RedirectStandardInput = true };
        // exec: the process we hold is etcd itself.
        start.ArgumentList.Add("-c");
        start.ArgumentList.Add("exec \"$0\" \"$@\" >>\"$LOG_FILE\" 2>&1 </dev/null");
        start.ArgumentList.Add(Executable);
        start.Environment["LOG_FILE"] = LogFile;
        foreach (var argument in Arguments())
            start.ArgumentList.Add(argument);
        _process = Process.Start(start) ?? throw new InvalidOperationException($"cannot start {Executable}");
    }

    private IEnumerable<string> Arguments()
    {
        yield return $"--name={Name}";
        yield return $"--data-dir={DataFolder}";
        yield return $"--listen-client-urls={ClientUrl.OriginalString}";
        yield return $"--advertise-client-urls={(Advertised ?? ClientUrl).OriginalString}";
        yield return $"--listen-peer-urls={_peerListener.OriginalString}";
        yield return $"--initial-advertise-peer-urls={PeerUrl.OriginalString}";
        yield return $"--initial-cluster={InitialCluster}";
        yield return $"--initial-cluster-state={(Joins ? "existing" : "new")}";
        yield return $"--quota-backend-bytes={Quota}";
        yield return "--logger=zap";
        yield return "--log-level=warn";
        if (_certificates is null)
            yield break;
        yield return "--client-cert-auth";
        yield return $"--trusted-ca-file={_certificates.Client.CaFile}";
        yield return $"--cert-file={_certificates.ServerCertFile}";
        yield return $"--key-file={_certificates.ServerKeyFile}";
    }

    /// <summary>Sends SIGTERM and waits for it to exit.</summary>
    public async Task StopAsync()
    {
        if (!IsRunning)
            return;
        await SignalAsync("TERM");
        await _process!.WaitForExitAsync();
    }

    /// <summary>Sends SIGKILL and waits for it to exit.</summary>
    public async Task KillAsync()
    {
        if (!IsRunning)
            return;
        _process!.Kill();
        await _process.WaitForExitAsync();
    }

    /// <summary>SIGSTOP: the member hangs, its connections stay open.</summary>
    public async Task PauseAsync()
    {
        await SignalAsync("STOP");
        // The signal wakes one thread, which then stops the others. While it waits for a processor, they still answer and commit.
        await Eventually.TrueAsync(() => Directory.GetDirectories($"/proc/{_process!.Id}/task").All(HasStopped), $"the stop of {Name}");
    }

    /// <summary>SIGCONT.</summary>
    public Task ResumeAsync() => SignalAsync("CONT");

    internal string LogTail() => File.Exists(LogFile) ? string.Join('\n', File.ReadLines(LogFile).TakeLast(5)) : "";

    private static bool HasStopped(string threadFolder)
    {
        try
        {
            return File.ReadLines($"{threadFolder}/status").Contains("State:\tT (stopped)");
        }
        catch (IOException)
        {
            return true; // The thread has ended.
        }
    }

    private async Task SignalAsync(string signal)
    {
        var process = _process ?? throw new InvalidOperationException($"{Name} was not started");
        using var kill = Process.Start("/bin/kill", ["-" + signal, process.Id.ToString(CultureInfo.InvariantCulture)]);
        await kill.WaitForExitAsync();
    }
}
