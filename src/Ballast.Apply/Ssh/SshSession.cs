using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Ssh;

/// <summary>One <c>ssh</c> process, for one <see cref="RemoteScript"/>. It lives until it is disposed, or this process dies.</summary>
internal sealed class SshSession : IAsyncDisposable
{
    /// <summary>How long a program has to end after SIGTERM, and so to give up its locks before the next command wants them.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A program that has ended may have left children behind, which keep the session open.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    private readonly string _id = RandomNumberGenerator.GetHexString(32);
    private readonly Process _ssh;
    private readonly MarkedStream _output;
    private readonly MarkedStream _error;
    private bool _hasBegun;
    private bool _hasEnded;

    public SshSession(ProcessSpec ssh)
    {
        _ssh = ssh.Start();
        _output = new(_ssh.StandardOutput.BaseStream, RemoteScript.Mark(_id));
        _error = new(_ssh.StandardError.BaseStream, RemoteScript.Mark(_id));
    }

    public bool IsOpen => !_ssh.HasExited;

    private Stream Input => _ssh.StandardInput.BaseStream;

    /// <param name="spec">The program. Its input and timeout are the caller's business.</param>
    /// <param name="input">Sent from its position to its end, which must be known.</param>
    /// <param name="output">Gets the program's standard output.</param>
    /// <param name="error">Gets its standard error.</param>
    /// <param name="cancel">Ends the wait. Disposing then ends the program.</param>
    public async Task<SessionEnd> RunAsync(ProcessSpec spec, Stream input, Stream output, Stream error, CancellationToken cancel)
    {
        using MemoryStream noise = new(),
            complaints = new(),
            code = new();
        var script = RemoteScript.Of(spec, input.Length - input.Position, _id);
        using var others = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var sending = SendAsync(script, input, others.Token);
        var errors = ErrorsAsync();
        try
        {
            var answer = OutputAsync();
            // If the input cannot be read, or the errors not written, the program would wait for ever.
            await foreach (var done in Task.WhenEach(answer, sending, errors))
            {
                await done;
                if (answer.IsCompleted && errors.IsCompleted)
                    break;
            }
            await Task.WhenAll(answer, errors);
            return new(_hasBegun, _hasEnded ? Text(code) : null, Text(noise) + "\n" + Text(complaints));
        }
        finally
        {
            await others.CancelAsync();
            await Task.WhenAll(sending, errors).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task OutputAsync()
        {
            _hasBegun = await _output.CopySectionAsync(noise, others.Token);
            _hasEnded = await _output.CopySectionAsync(output, others.Token) && await _output.CopySectionAsync(code, others.Token);
        }

        async Task ErrorsAsync()
        {
            await _error.CopySectionAsync(complaints, others.Token);
            await _error.CopySectionAsync(error, others.Token);
        }

        static string Text(MemoryStream bytes) => Encoding.UTF8.GetString(bytes.ToArray());
    }

    public async ValueTask DisposeAsync()
    {
        using var deadline = new CancellationTokenSource(_hasEnded ? CloseTimeout : StopTimeout);
        try
        {
            // What a program says while it ends must not fill a pipe.
            _ = _ssh.StandardOutput.BaseStream.CopyToAsync(Stream.Null, deadline.Token);
            _ = _ssh.StandardError.BaseStream.CopyToAsync(Stream.Null, deadline.Token);
            if (_hasEnded)
                await TrySendAsync("\n"u8.ToArray(), deadline.Token);
            await Input.DisposeAsync();
            if (_hasBegun)
                await _ssh.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            // It is killed below.
        }
        _ssh.Kill(entireProcessTree: true);
        await deadline.CancelAsync();
        _ssh.Dispose();
    }

    private async Task SendAsync(string script, Stream input, CancellationToken cancel)
    {
        var buffer = new byte[64 << 10];
        var left = input.Length - input.Position;
        var isRead = await TrySendAsync(Encoding.UTF8.GetBytes(script), cancel);
        while (isRead && left > 0)
        {
            var part = buffer.AsMemory(0, (int)Math.Min(left, buffer.Length));
            await input.ReadExactlyAsync(part, cancel);
            (left, isRead) = (left - part.Length, await TrySendAsync(part, cancel));
        }
    }

    private async Task<bool> TrySendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        try
        {
            await Input.WriteAsync(bytes, cancel);
            return true;
        }
        catch (IOException)
        {
            return false; // The other side has ended, and its output says why.
        }
    }
}

/// <param name="HasBegun">Whether the script was started.</param>
/// <param name="Code">The program's exit code, or <see cref="RemoteScript.NotFound"/>; null if the session ended first.</param>
/// <param name="Noise">What ssh, sudo and login scripts wrote before the script started.</param>
internal sealed record SessionEnd(bool HasBegun, string? Code, string Noise);
