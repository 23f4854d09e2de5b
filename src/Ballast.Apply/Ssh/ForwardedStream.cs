using System.Diagnostics;

namespace Ballast.Apply.Ssh;

/// <summary>The standard input and output of an <c>ssh -W</c>, which ends when this is disposed.</summary>
internal sealed class ForwardedStream(Process ssh) : Stream
{
    private readonly Stream _from = ssh.StandardOutput.BaseStream;
    private readonly Stream _to = ssh.StandardInput.BaseStream;
    private int _isDisposed;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override int Read(byte[] buffer, int offset, int count) => _from.Read(buffer, offset, count);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _from.ReadAsync(buffer, cancellationToken);

    public override void Write(byte[] buffer, int offset, int count) => _to.Write(buffer, offset, count);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        _to.WriteAsync(buffer, cancellationToken);

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing && Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            _to.Dispose();
            _from.Dispose();
            ssh.Kill();
            ssh.Dispose();
        }
        base.Dispose(disposing);
    }
}
