namespace Ballast.Apply.Ssh;

/// <summary>Reads a stream in sections, which a mark separates.</summary>
internal sealed class MarkedStream(Stream source, byte[] mark)
{
    private readonly byte[] _buffer = new byte[64 << 10];
    private Memory<byte> _unread;

    /// <summary>Passes on the next section as it arrives.</summary>
    /// <returns>False if the stream has ended instead.</returns>
    public async Task<bool> CopySectionAsync(Stream destination, CancellationToken cancel)
    {
        while (true)
        {
            var found = _unread.Span.IndexOf(mark);
            var certain = found >= 0 ? found : _unread.Length - PossibleStart();
            await destination.WriteAsync(_unread[..certain], cancel);
            _unread = _unread[(found >= 0 ? found + mark.Length : certain)..];
            if (found >= 0)
                return true;
            _unread.CopyTo(_buffer);
            var read = await source.ReadAsync(_buffer.AsMemory(_unread.Length), cancel);
            _unread = _buffer.AsMemory(0, _unread.Length + read);
            if (read == 0)
            {
                await destination.WriteAsync(_unread, cancel);
                _unread = default;
                return false;
            }
        }
    }

    /// <summary>How many of the last bytes may be the first of a mark.</summary>
    private int PossibleStart()
    {
        var length = Math.Min(_unread.Length, mark.Length - 1);
        while (length > 0 && !_unread.Span.EndsWith(mark.AsSpan(0, length)))
            length--;
        return length;
    }
}
