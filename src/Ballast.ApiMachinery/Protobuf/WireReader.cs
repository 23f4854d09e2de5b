using System.Buffers.Binary;
using System.Text;

namespace Ballast.ApiMachinery.Protobuf;

/// <summary>Reads protobuf's wire format, field by field.</summary>
/// <exception cref="FormatException">From every member: the bytes are not that.</exception>
internal ref struct WireReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> _rest = bytes;

    public int Number { get; private set; }

    /// <summary>0 varint, 1 eight bytes, 2 length and bytes, 5 four bytes.</summary>
    public int WireType { get; private set; }

    public readonly bool IsAtEnd => _rest.IsEmpty;

    /// <summary>One field of a small message; empty if it is absent.</summary>
    public static ReadOnlySpan<byte> BytesAt(ReadOnlySpan<byte> message, int number)
    {
        var reader = new WireReader(message);
        return reader.Seek(number) ? reader.ReadBytes() : [];
    }

    public static string TextAt(ReadOnlySpan<byte> message, int number) => Encoding.UTF8.GetString(BytesAt(message, number));

    public static long IntegerAt(ReadOnlySpan<byte> message, int number)
    {
        var reader = new WireReader(message);
        return reader.Seek(number) ? reader.ReadInteger() : 0;
    }

    /// <summary>False at the end.</summary>
    public bool ReadTag()
    {
        if (_rest.IsEmpty)
            return false;
        var tag = ReadVarint();
        Number = (int)(tag >> 3);
        WireType = (int)(tag & 7);
        return Number > 0 ? true : throw new FormatException("protobuf: illegal tag 0");
    }

    private ulong ReadVarint()
    {
        ulong value = 0;
        for (var shift = 0; shift < 64; shift += 7)
        {
            if (_rest.IsEmpty)
                throw new FormatException("protobuf: unexpected EOF");
            var next = _rest[0];
            _rest = _rest[1..];
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
                return value;
        }
        throw new FormatException("protobuf: integer overflow");
    }

    public long ReadInteger()
    {
        Expect(0);
        return (long)ReadVarint();
    }

    public double ReadDouble()
    {
        Expect(1);
        var value = BinaryPrimitives.ReadDoubleLittleEndian(Take(8));
        return double.IsFinite(value) ? value : throw new FormatException($"protobuf: field {Number} is not a finite number");
    }

    public ReadOnlySpan<byte> ReadBytes()
    {
        Expect(2);
        var length = ReadVarint();
        return length <= (ulong)_rest.Length ? Take((int)length) : throw new FormatException("protobuf: unexpected EOF");
    }

    /// <summary>Go strings can hold any bytes, as a container's termination message does. Invalid ones become U+FFFD.</summary>
    public string ReadText() => Encoding.UTF8.GetString(ReadBytes());

    public void Skip()
    {
        switch (WireType)
        {
            case 0:
                ReadVarint();
                break;
            case 1:
                Take(8);
                break;
            case 2:
                ReadBytes();
                break;
            case 5:
                Take(4);
                break;
            default:
                throw new FormatException($"protobuf: illegal wireType {WireType}");
        }
    }

    private bool Seek(int number)
    {
        while (ReadTag())
        {
            if (Number == number)
                return true;
            Skip();
        }
        return false;
    }

    private readonly void Expect(int wireType)
    {
        if (WireType != wireType)
            throw new FormatException($"protobuf: wrong wireType = {WireType} for field {Number}");
    }

    private ReadOnlySpan<byte> Take(int count)
    {
        if (count > _rest.Length)
            throw new FormatException("protobuf: unexpected EOF");
        var taken = _rest[..count];
        _rest = _rest[count..];
        return taken;
    }
}
