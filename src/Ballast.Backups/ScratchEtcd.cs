using System.Diagnostics;
using System.Net;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;

namespace Ballast.Backups;

/// <summary>
/// A private single-member etcd, to inspect a snapshot as it would be restored. It has a folder of its own (0700), and listens for clients
/// on loopback alone, with certificates made for it. Disposing of it ends the process and removes the folder; if this process dies first,
/// etcd exits too, and the folder is left for <see cref="RemoveLeftovers"/>. Keys that are attached to leases go when those expire, as they
/// would in the cluster.
/// </summary>
internal sealed class ScratchEtcd : IAsyncDisposable
{
    private const string FolderPrefix = "etcd-scratch-";
    private const string Member = "scratch";

    /// <summary>The unused peer URL: a socket in the working folder.</summary>
    private const string PeerUrl = "unix://peer:1";

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Runs etcd until it exits, receives TERM on standard input, or standard input closes, as it does when the other side dies.
    /// </summary>
    private static string Guarded => EmbeddedScript.Read(typeof(ScratchEtcd), "guard-etcd.sh");

    private readonly string _folder;
    private readonly TimeProvider _time;
    private Process? _process;
    private EtcdClient? _client;
    private bool _forceNewCluster;

    private ScratchEtcd(string folder, TimeProvider time)
    {
        _folder = folder;
        _time = time;
        Tls = new(Path.Combine(folder, "ca.crt"), Path.Combine(folder, "client.crt"), Path.Combine(folder, "client.key"));
    }

    /// <summary>Where it serves clients: <c>https://127.0.0.1:PORT</c>. It changes on restart.</summary>
    public Uri Endpoint { get; private set; } = null!;

    /// <summary>The members' data differed when this was taken, so it may be the wrong member's.</summary>
    public bool HadCorruptAlarm { get; private set; }

    /// <summary>The client credentials.</summary>
    public EtcdTls Tls { get; }

    /// <summary>A client, disposed with this instance.</summary>
    public EtcdClient Client => _client ?? throw new InvalidOperationException("the scratch etcd does not run");

    public bool HasExited => _process?.HasExited ?? true;

    /// <summary>Its data folder.</summary>
    public string Data => Path.Combine(_folder, "data");

    /// <summary>Starts one without data, in a folder below <paramref name="parent"/>.</summary>
    public static Task<ScratchEtcd> EmptyAsync(string parent, TimeProvider time, CancellationToken cancel) =>
        CreateAsync(parent, time, _ => Task.CompletedTask, cancel);

    /// <summary>Restores the snapshot into a new etcd and starts that. Completes when it answers.</summary>
    /// <param name="snapshot">The file; <see cref="SnapshotFile.CheckAsync"/> gives better diagnostics.</param>
    /// <param name="parent">The folder to make its own folder in.</param>
    /// <param name="cancel">Cancels the operation and cleans up.</param>
    /// <exception cref="ClusterException">
    /// etcd's tool refuses the file, or etcd does not start from it. The message includes their output.
    /// </exception>
    public static Task<ScratchEtcd> FromSnapshotAsync(string snapshot, string parent, TimeProvider time, CancellationToken cancel) =>
        CreateAsync(
            parent,
            time,
            scratch =>
                MemberData.MakeAsync(snapshot, scratch.Data, Member, PeerUrl, [(Member, PeerUrl)], "scratch", cancel, isScratch: true),
            cancel
        );

    /// <summary>
    /// Copies the data of a member that does not run, and makes a cluster of one member of it, with everything that had reached that
    /// member's disk. The original is only read.
    /// </summary>
    /// <param name="data">The member's data folder.</param>
    /// <param name="parent">The folder to make its own folder in.</param>
    /// <param name="cancel">Cancels the operation and cleans up.</param>
    /// <exception cref="ClusterException">etcd does not start from it. The message includes its output.</exception>
    public static Task<ScratchEtcd> FromDataAsync(string data, string parent, TimeProvider time, CancellationToken cancel) =>
        CreateAsync(
            parent,
            time,
            scratch =>
            {
                Copy(EtcdDataFolders.DataIn(data), EtcdDataFolders.DataIn(scratch.Data), cancel);
                scratch._forceNewCluster = true;
                return Task.CompletedTask;
            },
            cancel
        );

    /// <summary>Stops etcd gracefully, lets its data folder be changed, and starts it again.</summary>
    public async Task EditAsync(Action<string> edit, CancellationToken cancel)
    {
        await StopAsync();
        edit(Data);
        await StartAsync(cancel);
    }

    /// <summary>Removes leftovers of killed commands. No command may be using this directory.</summary>
    public static void RemoveLeftovers(string parent)
    {
        foreach (var folder in Directory.Exists(parent) ? Directory.EnumerateDirectories(parent, FolderPrefix + "*") : [])
            Directory.Delete(folder, recursive: true);
    }

    private static async Task<ScratchEtcd> CreateAsync(
        string parent,
        TimeProvider time,
        Func<ScratchEtcd, Task> fill,
        CancellationToken cancel
    )
    {
        AtomicFile.Folder(parent);
        var folder = Path.Combine(Path.GetFullPath(parent), FolderPrefix + Guid.NewGuid().ToString("N")[..12]);
        AtomicFile.Folder(folder);
        var scratch = new ScratchEtcd(folder, time);
        try
        {
            scratch.WriteCertificates();
            await fill(scratch);
            await scratch.StartAsync(cancel);
            // Alarms are in the data, and would make this etcd refuse requests.
            var alarms = await scratch.Client.Maintenance.AlarmsAsync(scratch.Endpoint, cancel);
            scratch.HadCorruptAlarm = alarms.Any(alarm => alarm.Alarm == "CORRUPT");
            await scratch.Client.Maintenance.DisarmAsync(scratch.Endpoint, cancel);
            return scratch;
        }
        catch
        {
            await scratch.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts it with the data it has.</summary>
    /// <exception cref="ClusterException">etcd exits, or does not answer in time.</exception>
    private async Task StartAsync(CancellationToken cancel)
    {
        for (var attempt = 1; ; attempt++)
        {
            // Someone else may take the port before etcd does.
            Endpoint = new Uri($"https://127.0.0.1:{LoopbackPort.Free()}");
            _client = new EtcdClient(new EtcdOptions([Endpoint]) { Tls = Tls }, _time);
            _process = Launch();
            if (await AnswersAsync(cancel))
            {
                _forceNewCluster = false;
                return;
            }
            int? exitCode = _process.HasExited ? _process.ExitCode : null;
            await StopAsync();
            if (attempt == 3 || !LogTail().Contains("address already in use", StringComparison.Ordinal))
                throw ScratchProcess.Failure("etcd", exitCode, LogTail(500), $"etcd does not start with the restored data: {LogTail()}");
        }
    }

    /// <summary>Stops etcd gracefully, so that its data on disk is complete.</summary>
    private async Task StopAsync()
    {
        _client?.Dispose();
        _client = null;
        if (_process is null)
            return;
        using var process = _process;
        _process = null;
        try
        {
            await process.StandardInput.WriteLineAsync("TERM");
            await process.StandardInput.FlushAsync();
        }
        catch (IOException)
        {
            // It has already exited.
        }
        await EndAsync(process, StopTimeout);
    }

    public async ValueTask DisposeAsync()
    {
        _client?.Dispose();
        _client = null;
        if (_process is { } process)
        {
            _process = null;
            process.StandardInput.Close();
            await EndAsync(process, StopTimeout);
            process.Dispose();
        }
        if (Directory.Exists(_folder))
            Directory.Delete(_folder, recursive: true);
    }

    private async Task EndAsync(Process process, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout, _time);
        try
        {
            await process.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None);
        }
    }

    private Process Launch()
    {
        string[] command =
        [
            "etcd",
            $"--name={Member}",
            $"--data-dir={Data}",
            $"--listen-client-urls={Endpoint.OriginalString}",
            $"--advertise-client-urls={Endpoint.OriginalString}",
            $"--listen-peer-urls={PeerUrl}",
            $"--initial-advertise-peer-urls={PeerUrl}",
            $"--initial-cluster={Member}={PeerUrl}",
            "--client-cert-auth=true",
            $"--trusted-ca-file={Tls.CaFile}",
            $"--cert-file={Path.Combine(_folder, "server.crt")}",
            $"--key-file={Path.Combine(_folder, "server.key")}",
            "--quota-backend-bytes=8589934592",
            "--logger=zap",
            "--log-level=warn",
            .. _forceNewCluster ? ["--force-new-cluster"] : Array.Empty<string>(),
        ];
        var guarded = new ProcessSpec("sh", ["-c", Guarded, "sh", .. command]) { WorkingDirectory = _folder, CapturesOutput = false };
        return guarded.AsExpendable().Start();
    }

    private async Task<bool> AnswersAsync(CancellationToken cancel)
    {
        for (var poll = new Poll(PollEvery, StartTimeout, _time); !_process!.HasExited && !poll.IsOver; await poll.NextAsync(cancel))
        {
            try
            {
                if ((await Client.Maintenance.StatusAsync(Endpoint, cancel)).Leader != 0)
                    return true;
            }
            catch (EtcdException)
            {
                // Not yet.
            }
        }
        return false;
    }

    private void WriteCertificates()
    {
        using var ca = CertificateAuthority.LoadOrCreate(Path.Combine(_folder, "ca"), "etcd-ca", KeyAlgorithm.EcdsaP256, _time);
        Write(
            "server",
            new CertificateSpec(Member)
            {
                Server = true,
                Client = true,
                Addresses = [IPAddress.Loopback],
            }
        );
        Write("client", new CertificateSpec("ballast") { Client = true });

        void Write(string name, CertificateSpec spec)
        {
            var pair = ca.Issue(spec, KeyAlgorithm.EcdsaP256, _time);
            AtomicFile.Write(Path.Combine(_folder, name + ".key"), pair.KeyPem, AtomicFile.Secret);
            AtomicFile.Write(Path.Combine(_folder, name + ".crt"), pair.CertificatePem, AtomicFile.Public);
        }
    }

    private static void Copy(string from, string to, CancellationToken cancel)
    {
        AtomicFile.Folder(to);
        foreach (var folder in Directory.EnumerateDirectories(from, "*", SearchOption.AllDirectories))
            AtomicFile.Folder(Path.Combine(to, Path.GetRelativePath(from, folder)));
        foreach (var file in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories))
        {
            cancel.ThrowIfCancellationRequested();
            File.Copy(file, Path.Combine(to, Path.GetRelativePath(from, file)));
        }
    }

    private string LogTail(int lines = 3) =>
        File.Exists(Path.Combine(_folder, "etcd.log"))
            ? string.Join(' ', File.ReadLines(Path.Combine(_folder, "etcd.log")).TakeLast(lines))
            : "it logged nothing";
}
