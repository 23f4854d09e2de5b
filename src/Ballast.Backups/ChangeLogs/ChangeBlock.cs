using System.IO.Compression;

namespace Ballast.Backups.ChangeLogs;

/// <summary>
/// Changes as a segment stores them: an index, and then the values, each compressed by itself. So a search by key or time never
/// decompresses the values. Decision 69 has the format.
/// </summary>
internal sealed class ChangeBlock : IDisposable
{
    private const int FullAt = 512 << 10;
    private const int Quality = 1;
    private const int WindowBits = 20;

    private readonly MemoryStream _values = new();
    private readonly BinaryWriter _index = new(new MemoryStream());
    private byte[] _compressed = [];

    public bool IsFull => _values.Length + _index.BaseStream.Length >= FullAt;

    public void Add(Change change)
    {
        var (previous, current) = change.Values();
        _index.Write(change.Key);
        _index.Write7BitEncodedInt64(change.Revision);
        _index.Write7BitEncodedInt64(change.Time.ToUnixTimeMilliseconds());
        _index.Write7BitEncodedInt64(change.Version);
        _index.Write7BitEncodedInt64(change.CreateRevision);
        _index.Write7BitEncodedInt64(change.PreviousRevision);
        _index.Write7BitEncodedInt64(change.Lease);
        _index.Write(change.IsLate);
        _index.Write(change.User);
        _index.Write7BitEncodedInt(previous.Length);
        _index.Write7BitEncodedInt(current.Length);
        _values.Write(previous.Span);
        _values.Write(current.Span);
    }

    /// <summary>Writes the changes, if there are any, and begins the next block.</summary>
    public void MoveTo(BinaryWriter blocks)
    {
        if (_index.BaseStream.Length == 0)
            return;
        Compress((MemoryStream)_index.BaseStream, blocks);
        Compress(_values, blocks);
    }

    /// <param name="blocks">Over a <see cref="MemoryStream"/> that shows its buffer. It is read to its end.</param>
    public static IEnumerable<Change> Read(BinaryReader blocks)
    {
        while (blocks.BaseStream.Position < blocks.BaseStream.Length)
        {
            using var index = new BinaryReader(new MemoryStream(Compressed(blocks).Value));
            var values = Compressed(blocks);
            var end = 0;
            while (index.BaseStream.Position < index.BaseStream.Length)
                yield return new(index.ReadString(), Number(), DateTimeOffset.FromUnixTimeMilliseconds(Number()))
                {
                    Version = Number(),
                    CreateRevision = Number(),
                    PreviousRevision = Number(),
                    Lease = Number(),
                    IsLate = index.ReadBoolean(),
                    User = index.ReadString(),
                    Values = ValuesAt(values, NextValue(), NextValue()),
                };

            long Number() => index.Read7BitEncodedInt64();

            Range NextValue() => end..(end += index.Read7BitEncodedInt());
        }
    }

    public void Dispose()
    {
        _index.Dispose();
        _values.Dispose();
    }

    private static Func<(ReadOnlyMemory<byte>, ReadOnlyMemory<byte>)> ValuesAt(Lazy<byte[]> values, Range previous, Range current) =>
        () => (values.Value.AsMemory(previous), values.Value.AsMemory(current));

    private void Compress(MemoryStream part, BinaryWriter blocks)
    {
        var plain = part.GetBuffer().AsSpan(0, (int)part.Length);
        if (BrotliEncoder.GetMaxCompressedLength(plain.Length) is var most && most > _compressed.Length)
            _compressed = GC.AllocateUninitializedArray<byte>(most + most / 2);
        if (!BrotliEncoder.TryCompress(plain, _compressed, out var length, Quality, WindowBits))
            throw new InvalidOperationException("Brotli needs more room than it has asked for");
        blocks.Write7BitEncodedInt(plain.Length);
        blocks.Write7BitEncodedInt(length);
        blocks.Write(_compressed, 0, length);
        part.SetLength(0);
    }

    private static Lazy<byte[]> Compressed(BinaryReader blocks)
    {
        var plainLength = blocks.Read7BitEncodedInt();
        var length = blocks.Read7BitEncodedInt();
        var stream = (MemoryStream)blocks.BaseStream;
        var compressed = stream.GetBuffer().AsMemory((int)stream.Position, length);
        stream.Position += length;
        return new(() =>
        {
            var plain = GC.AllocateUninitializedArray<byte>(plainLength);
            return BrotliDecoder.TryDecompress(compressed.Span, plain, out var written) && written == plainLength
                ? plain
                : throw new InvalidDataException("a block of the change log cannot be decompressed");
        });
    }
}
