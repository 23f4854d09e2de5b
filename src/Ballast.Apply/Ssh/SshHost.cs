using System.Globalization;
using System.Net;
using System.Text;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Ssh;

/// <summary>
/// A machine that OpenSSH reaches. Every method may throw an <see cref="SshException"/>, and connects again if the host was away.
/// A program that is cancelled, times out or loses its connection gets SIGTERM; what has to outlive that needs <c>systemd-run</c>.
/// </summary>
public abstract class SshHost : IHost, IAsyncDisposable
{
    private const int NoSuchFile = 66;

    /// <summary>In bytes a second: the slowest upload that is waited for.</summary>
    private const int SlowestLink = 20_000;

    /// <summary>An upload that was cut short must not replace the file, so its size is checked.</summary>
    private static string Write => EmbeddedScript.Read(typeof(SshHost), "write-file.sh");

    private const string Units = "kubelet $(! [ -e /etc/systemd/system/ballast-containerd.service ] || echo ballast-containerd)";

    private readonly SshConnection _connection;

    private protected SshHost(ClusterFileHost entry, SshClient client)
    {
        Entry = entry;
        _connection = new(Called(entry), client);
    }

    /// <summary>What the cluster's file says of it.</summary>
    public ClusterFileHost Entry { get; }

    /// <summary>The name of its Node or in the file; else the machine's host name, or its address if it was never reached.</summary>
    public string Name => NodeName ?? Entry.Name ?? _connection.HostName ?? Called(Entry);

    /// <summary>Null until a survey has found it.</summary>
    internal string? NodeName { get; set; }

    public HostPaths Paths { get; } = new("/");

    /// <summary>Logs in, and checks that the user can become root. Does nothing if it is connected.</summary>
    public Task ConnectAsync(CancellationToken cancel) => _connection.OpenAsync(cancel);

    public async Task<IReadOnlyList<IPAddress>> AddressesAsync(CancellationToken cancel)
    {
        // Not ip, which an empty machine may lack.
        var listScript = EmbeddedScript.Read(typeof(SshHost), "list-addresses.sh");
        var lines = await MustAsync("list its addresses", listScript, [], cancel);
        return [.. lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(IPAddress.Parse).Distinct()];
    }

    public async Task<byte[]?> ReadFileAsync(string path, CancellationToken cancel)
    {
        using var content = new MemoryStream();
        return await DownloadAsync(path, content, cancel) ? content.ToArray() : null;
    }

    /// <summary>Copies a file of any size.</summary>
    /// <returns>False if there is no such file.</returns>
    public async Task<bool> DownloadAsync(string path, Stream destination, CancellationToken cancel)
    {
        var read = Script($"""[ -f "$1" ] || exit {NoSuchFile}; exec cat -- "$1" """, path) with { Timeout = TimeSpan.FromHours(6) };
        var result = await RunAsync(read, Stream.Null, destination, cancel);
        return result.ExitCode != NoSuchFile && (result.Failure is not { } failure ? true : throw Failed($"read {path}", failure));
    }

    public async Task WriteFileAsync(string path, Stream content, UnixFileMode mode, CancellationToken cancel)
    {
        await using var measured = content.CanSeek ? null : await SpoolAsync(content, cancel);
        content = measured ?? content;
        var size = content.Length - content.Position;
        var write = Script(Write, path, size.ToString(CultureInfo.InvariantCulture), Convert.ToString((int)mode, 8));
        write = write with { Timeout = write.Timeout + TimeSpan.FromSeconds(size / SlowestLink) };
        if ((await RunAsync(write, content, Stream.Null, cancel)).Failure is { } failure)
            throw Failed($"write {path}", failure);
    }

    public Task DeleteFileAsync(string path, CancellationToken cancel) => MustAsync($"delete {path}", "rm -f -- \"$1\"", [path], cancel);

    /// <summary>Of the spec's environment, only what it sets or removes counts. The default working directory is <c>/</c>.</summary>
    public async Task<ProcessResult> RunAsync(ProcessSpec program, CancellationToken cancel)
    {
        using MemoryStream input = new(Encoding.UTF8.GetBytes(program.Input)),
            output = new();
        if (!program.CapturesOutput)
            return new(await RunAsync(program, input, Console.OpenStandardOutput(), Console.OpenStandardError(), cancel), "", "");
        return await RunAsync(program, input, output, cancel) with { Output = Encoding.UTF8.GetString(output.ToArray()) };
    }

    /// <summary>Runs a program, and passes on what it writes as that arrives.</summary>
    /// <param name="program">Its <see cref="ProcessSpec.Input"/> is not used.</param>
    /// <param name="input">Sent from its position to its end; it must know its length. <see cref="Stream.Null"/> for none.</param>
    /// <param name="output">Gets its standard output.</param>
    /// <param name="error">Gets its standard error.</param>
    /// <param name="cancel">Ends the program.</param>
    /// <returns>Its exit code.</returns>
    public Task<int> RunAsync(ProcessSpec program, Stream input, Stream output, Stream error, CancellationToken cancel) =>
        _connection.RunAsync(program, input, output, error, cancel);

    /// <summary>A TCP connection that the host makes to <c>HOST:PORT</c>. If it cannot, the stream ends without a byte.</summary>
    public async Task<Stream> DialAsync(string target, CancellationToken cancel) =>
        new ForwardedStream(await _connection.ForwardAsync(target, cancel));

    public Task StartServicesAsync(CancellationToken cancel) => MustAsync("start its services", $"systemctl start {Units}", [], cancel);

    public Task StopServicesAsync(CancellationToken cancel) =>
        MustAsync("stop its services", $"systemctl stop {Units}; ballast stop-host", [], cancel);

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return _connection.DisposeAsync();
    }

    private static string Called(ClusterFileHost entry) => entry.Name ?? entry.Address.ToString();

    private static ProcessSpec Script(string script, params string[] arguments) => new("sh", ["-ec", script, "sh", .. arguments]);

    private async Task<string> MustAsync(string what, string script, string[] arguments, CancellationToken cancel)
    {
        var result = await RunAsync(Script(script, arguments), cancel);
        return result.Failure is { } failure ? throw Failed(what, failure) : result.Output;
    }

    internal async Task<ProcessResult> RunAsync(ProcessSpec program, Stream input, Stream output, CancellationToken cancel)
    {
        using var error = new MemoryStream();
        var code = await RunAsync(program, input, output, error, cancel);
        return new(code, "", Encoding.UTF8.GetString(error.ToArray()));
    }

    private IOException Failed(string what, string why) => new($"{Name} cannot {what}: {why}");

    /// <summary>The host is told the size first, so that it can tell the end of the content from the end of the connection.</summary>
    private static async Task<Stream> SpoolAsync(Stream content, CancellationToken cancel)
    {
        var path = Path.GetTempFileName();
        var copy = new FileStream(path, FileMode.Open, FileAccess.ReadWrite);
        File.Delete(path);
        await content.CopyToAsync(copy, cancel);
        copy.Position = 0;
        return copy;
    }
}
