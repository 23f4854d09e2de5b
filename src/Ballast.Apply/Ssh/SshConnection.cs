using System.Diagnostics;
using System.Globalization;
using System.Text;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Ssh;

/// <summary>
/// The one connection to a host, which all commands share. It is made again when it is needed after the host was away. Its master ends with
/// its standard input, and so with this process, however that ends.
/// </summary>
internal sealed class SshConnection(string host, SshClient client) : IAsyncDisposable
{
    /// <summary>For all that follows the connection itself: agents, hardware keys, login scripts.</summary>
    private static readonly TimeSpan LoginTimeout = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan SignalDelay = TimeSpan.FromMilliseconds(500);

    private static readonly ProcessSpec Greeting = new(
        "sh",
        "-c",
        """uname -n; [ "$(id -u)" = 0 ] || { echo sudo; sudo -n /bin/sh -c true; }"""
    );

    private readonly SshDiagnosis _diagnosis = new(host, client.Command);
    private readonly SemaphoreSlim _opening = new(1);
    private DirectoryInfo? _folder;
    private SshSession? _master;
    private SshException? _refusal;
    private bool _needsSudo;
    private bool _isDisposed;

    /// <summary>What the machine calls itself; null until it has been reached.</summary>
    public string? HostName { get; private set; }

    private string[] Shared => ["-S", Path.Combine(_folder!.FullName, "s").Replace("%", "%%", StringComparison.Ordinal)];

    /// <exception cref="SshException">The host cannot be used.</exception>
    public async Task OpenAsync(CancellationToken cancel)
    {
        var before = _refusal;
        await _opening.WaitAsync(cancel);
        try
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_master is { IsOpen: true })
                return;
            // Those who have waited for one attempt do not each make another.
            if (_refusal is { } meanwhile && meanwhile != before)
                throw new SshException(meanwhile.Failure, meanwhile.Message);
            await CloseAsync();
            await LogInAsync(cancel);
        }
        catch (SshException refusal)
        {
            _refusal = refusal;
            throw;
        }
        finally
        {
            _opening.Release();
        }
    }

    /// <summary>Runs a program as root.</summary>
    /// <exception cref="SshException">The host cannot be used, or was lost.</exception>
    /// <exception cref="ProcessException">There is no such program, or it timed out.</exception>
    public async Task<int> RunAsync(ProcessSpec spec, Stream input, Stream output, Stream error, CancellationToken cancel)
    {
        await OpenAsync(cancel);
        var command = _needsSudo ? $"sudo -n {RemoteScript.Reader}" : RemoteScript.Reader;
        await using var session = new SshSession(client.Spec(["-o", "ControlMaster=no", .. Shared], command));
        return await RunAsync(session, spec, input, output, error, cancel);
    }

    /// <summary>Starts an ssh whose standard input and output are a TCP connection that the host makes. The caller ends it.</summary>
    public async Task<Process> ForwardAsync(string target, CancellationToken cancel)
    {
        await OpenAsync(cancel);
        return client.Spec(["-o", "ControlMaster=no", .. Shared, "-W", target]).Start();
    }

    public async ValueTask DisposeAsync()
    {
        await _opening.WaitAsync();
        _isDisposed = true;
        await CloseAsync();
        _opening.Release();
    }

    private async Task LogInAsync(CancellationToken cancel)
    {
        _folder = PrivateFolder();
        _master = new(client.Spec(["-o", "ControlMaster=yes", .. Shared], RemoteScript.Reader));
        using MemoryStream output = new(),
            error = new();
        try
        {
            var code = await RunAsync(_master, Greeting with { Timeout = LoginTimeout }, Stream.Null, output, error, cancel);
            if (new ProcessResult(code, "", Encoding.UTF8.GetString(error.ToArray())).Failure is { } reason)
                throw _diagnosis.NoRoot(reason);
            var lines = Encoding.UTF8.GetString(output.ToArray()).Split('\n');
            HostName = lines[0].ToLowerInvariant();
            _needsSudo = lines[1] == "sudo";
        }
        catch (Exception failure)
        {
            await CloseAsync();
            if (failure is ProcessException { TimedOut: true })
                throw _diagnosis.NoAnswer($"the login has not ended after {LoginTimeout.TotalSeconds:0} s");
            throw;
        }
    }

    private async Task<int> RunAsync(
        SshSession session,
        ProcessSpec spec,
        Stream input,
        Stream output,
        Stream error,
        CancellationToken cancel
    )
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(spec.Timeout);
        try
        {
            var end = await session.RunAsync(spec, input, output, error, deadline.Token);
            // Ctrl+C reaches ssh too, which may exit before this process has handled the signal.
            if (end.Code is null)
                await Task.Delay(SignalDelay, TimeProvider.System, cancel);
            cancel.ThrowIfCancellationRequested();
            return end.Code switch
            {
                null => throw _diagnosis.Of(end),
                RemoteScript.NotFound => throw new ProcessException($"{spec.Program} cannot be run on {host}: it is not installed"),
                var code => int.Parse(code, CultureInfo.InvariantCulture),
            };
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new ProcessException(
                $"{spec.Program} did not finish on {host} within {spec.Timeout.TotalSeconds:0.###} s",
                timedOut: true
            );
        }
    }

    private async Task CloseAsync()
    {
        if (_master is not null)
            await _master.DisposeAsync();
        if (Directory.Exists(_folder?.FullName))
            _folder.Delete(recursive: true);
        _master = null;
    }

    /// <summary>A socket's path has about 100 bytes at most, and ssh adds to it.</summary>
    private static DirectoryInfo PrivateFolder() =>
        Directory.CreateDirectory(
            Path.Combine(Path.GetTempPath().Length <= 40 ? Path.GetTempPath() : "/tmp", $"ballast-ssh-{Guid.NewGuid():N}"[..32]),
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        );
}
