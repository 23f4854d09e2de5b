using System.Buffers;
using System.IO.Compression;
using System.IO.Pipelines;

namespace Ballast.ApiServer.Handlers;

/// <summary>
/// The body of a streaming list in gzip. Each flush is a gzip member of its own, so that a quiet watch holds neither a compressor nor a
/// buffer.
/// </summary>
internal sealed class CompressingWriter(PipeWriter body) : PipeWriter
{
    private ArrayBufferWriter<byte>? _plain;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _plain?.WrittenCount ?? 0;

    private ArrayBufferWriter<byte> Plain => _plain ??= new();

    public override void Advance(int bytes) => Plain.Advance(bytes);

    public override Memory<byte> GetMemory(int sizeHint = 0) => Plain.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => Plain.GetSpan(sizeHint);

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_plain is { WrittenCount: > 0 } plain)
        {
            using var member = new MemoryStream();
            using (var gzip = new GZipStream(member, CompressionLevel.Fastest, leaveOpen: true))
            {
                gzip.Write(plain.WrittenSpan);
                // Go's reader would otherwise keep the last events back until it has the header of the next member.
                gzip.Flush();
            }
            body.Write(member.GetBuffer().AsSpan(0, (int)member.Length));
        }
        _plain = null;
        return body.FlushAsync(cancellationToken);
    }

    public override void CancelPendingFlush() => body.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => body.Complete(exception);
}
