using System.Diagnostics;
using System.Net;
using System.Text.RegularExpressions;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Kubeconfigs;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;
using Ballast.Client;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Backups.Proofs;

/// <summary>
/// A private kube-apiserver on a <see cref="ScratchEtcd"/>: this program as a child, on loopback alone, with a PKI of its own and the flags
/// that a control plane's has. Disposing of it ends the process and removes its folder; if this process dies first, both go as well.
/// </summary>
internal sealed partial class ScratchApiServer : IAsyncDisposable
{
    /// <summary>How many polls pass between two looks at the server's log.</summary>
    private const int PollsPerLook = 50;

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Runs the server until it exits or a line arrives on stdin. EOF without a line means that the parent died, so the
    /// directory is removed too.
    /// </summary>
    private static string Guarded => EmbeddedScript.Read(typeof(ScratchApiServer), "guard-api-server.sh");

    private readonly string _folder;
    private readonly TimeProvider _time;
    private Process? _process;
    private ApiClient? _client;

    private ScratchApiServer(string folder, TimeProvider time) => (_folder, _time) = (folder, time);

    /// <summary>An admin client, disposed with the server.</summary>
    public ApiClient Client => _client ?? throw new InvalidOperationException("the scratch API server does not run");

    /// <inheritdoc cref="UnknownVersions.Removed"/>
    public IReadOnlyDictionary<string, int> Unknown { get; private set; } = new Dictionary<string, int>();

    private HostPaths Paths => new(_folder);

    /// <summary>Completes when it is ready.</summary>
    /// <param name="program">Full path of the ballast executable.</param>
    /// <param name="etcd">Its store.</param>
    /// <param name="prefix">Where in it the objects are.</param>
    /// <param name="encryptionConfig">The file with the keys of encrypted objects; null for none.</param>
    /// <param name="parent">The folder to make its own folder in.</param>
    /// <param name="cancel">Cancels the operation and cleans up.</param>
    /// <param name="needsReady">If false, it only has to answer. It never becomes ready with an object that it cannot read.</param>
    /// <exception cref="ClusterException">It exits, or is not ready in time.</exception>
    public static async Task<ScratchApiServer> StartAsync(
        string program,
        ScratchEtcd etcd,
        string prefix,
        string? encryptionConfig,
        string parent,
        TimeProvider time,
        CancellationToken cancel,
        bool needsReady = true
    )
    {
        var folder = Path.Combine(Path.GetFullPath(parent), $"apiserver-scratch-{Guid.NewGuid():N}");
        AtomicFile.Folder(folder);
        var scratch = new ScratchApiServer(folder, time);
        try
        {
            if (encryptionConfig is not null)
                AtomicFile.Write(
                    scratch.Paths.Pki(EncryptionKeys.FileName),
                    await File.ReadAllTextAsync(encryptionConfig, cancel),
                    AtomicFile.Secret
                );
            await scratch.StartAsync(program, etcd, prefix, needsReady, cancel);
            return scratch;
        }
        catch
        {
            await scratch.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        _client?.Dispose();
        if (_process is not null)
            await StopAsync(_process);
        Directory.Delete(_folder, recursive: true);
    }

    private async Task StopAsync(Process process)
    {
        using var limit = new CancellationTokenSource(StopTimeout, _time);
        try
        {
            await process.StandardInput.WriteLineAsync("stop");
            process.StandardInput.Close();
            await process.WaitForExitAsync(limit.Token);
        }
        catch (Exception notYet) when (notYet is IOException or OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None);
        }
        process.Dispose();
    }

    private async Task StartAsync(string program, ScratchEtcd etcd, string prefix, bool needsReady, CancellationToken cancel)
    {
        var port = LoopbackPort.Free();
        var names = new PkiNames("scratch", IPAddress.Loopback) { FirstServiceAddress = IPAddress.Parse("10.96.0.1") };
        var pki = new ControlPlanePki(Paths, KeyAlgorithm.EcdsaP256, _time);
        pki.EnsureShared();
        pki.EnsureApiServer(names);
        using (var ca = pki.ClusterCa())
        {
            new Kubeconfig($"https://127.0.0.1:{port}", "scratch", "scratch").Ensure(
                Paths.Kubeconfig("admin.conf"),
                ca.CertificatePem,
                () =>
                    ca.Issue(
                        new CertificateSpec("scratch") { Client = true, Organizations = ["system:masters"] },
                        KeyAlgorithm.EcdsaP256,
                        _time
                    )
            );
        }
        var command = new ControlPlaneManifests(Paths, "scratch", IPAddress.Loopback, BallastVersion.Text)
            .KubeApiServer([etcd.Endpoint.OriginalString], ClusterConfiguration.DefaultServiceSubnet)
            .With([
                new("secure-port", port.ToString(System.Globalization.CultureInfo.InvariantCulture)),
                new("etcd-cafile", etcd.Tls.CaFile),
                new("etcd-certfile", etcd.Tls.CertFile),
                new("etcd-keyfile", etcd.Tls.KeyFile),
                new("etcd-prefix", prefix),
                new("etcd-compaction-interval", "0s"),
                // It would release a leaked address before that is compared.
                new("service-allocation-repair", "false"),
                new("shutdown-delay-duration", "0s"),
                // Objects are compared in the version that they are stored in, which may be a beta that is off by default.
                new("runtime-config", "api/all=true"),
            ])
            .Command;
        var guarded = new ProcessSpec("sh", ["-c", Guarded, "sh", _folder, program, .. command])
        {
            WorkingDirectory = _folder,
            CapturesOutput = false,
        };
        _process = guarded.AsExpendable().Start();
        var unknown = new UnknownVersions(etcd.Client.KeyValues, prefix);
        await ReadyAsync(etcd, unknown, port, needsReady, cancel);
        Unknown = unknown.Removed;
        _client = ClientFactory.Create(Paths.Kubeconfig("admin.conf"), "ballast");
    }

    private async Task ReadyAsync(ScratchEtcd etcd, UnknownVersions unknown, int port, bool needsReady, CancellationToken cancel)
    {
        using var http = Readyz.TrustingClient(Paths.Pki("ca.crt"));
        var poll = new Poll(PollEvery, StartTimeout, _time);
        for (var polls = 1; !_process!.HasExited && !poll.IsOver; polls++)
        {
            if (etcd.HasExited)
                throw ScratchProcess.Interrupted("the scratch etcd has ended");
            if (!needsReady && ListeningPort.Answers(IPAddress.Loopback, port))
                return;
            foreach (var complaint in needsReady && polls % PollsPerLook == 0 ? UnreadableObjects() : [])
            {
                if (!await unknown.TryRemoveAsync(complaint, cancel))
                    throw new ClusterException(complaint);
            }
            if (await Readyz.AnswersAsync(http, new Uri($"https://127.0.0.1:{port}/readyz"), cancel))
                return;
            await poll.NextAsync(cancel);
        }
        var tail = string.Join(' ', LastLines(3).DefaultIfEmpty("it logged nothing"));
        throw ScratchProcess.Failure(
            "kube-apiserver",
            _process.HasExited ? _process.ExitCode : null,
            string.Join(' ', LastLines(100)),
            $"a kube-apiserver does not become ready with the restored data: {tail}"
        );
    }

    /// <summary>The server retries such an object forever. Only recent lines count, because a KMS plugin may have recovered.</summary>
    private List<string> UnreadableObjects() =>
        [.. LastLines(20).Reverse().Select(line => Unreadable().Match(line)).Where(found => found.Success).Select(found => found.Value)];

    private IEnumerable<string> LastLines(int count) =>
        File.Exists(Path.Combine(_folder, "server.log")) ? File.ReadLines(Path.Combine(_folder, "server.log")).TakeLast(count) : [];

    [GeneratedRegex(@"the value stored at \S+ cannot be read: .*")]
    private static partial Regex Unreadable();
}
