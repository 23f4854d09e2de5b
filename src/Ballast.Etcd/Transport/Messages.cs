using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using Grpc.Core;

namespace Ballast.Etcd.Transport;

/// <summary>gRPC's messages: a flag for compression, which is never used here, the length, and protobuf.</summary>
internal static class Messages
{
    public const int PrefixLength = 5;

    /// <summary>
    /// etcd's request limit, as in upstream's client. A larger request would make etcd close the connection and fail every call on it.
    /// </summary>
    private const int MaxSent = 2 * 1024 * 1024;

    /// <exception cref="RpcException">It is too large.</exception>
    public static byte[] Encode(IMessage message)
    {
        var length = message.CalculateSize();
        if (length > MaxSent)
            throw new RpcException(new(StatusCode.ResourceExhausted, "Sending message exceeds the maximum configured message size."));
        var bytes = GC.AllocateUninitializedArray<byte>(PrefixLength + length);
        bytes[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(1), length);
        message.WriteTo(bytes.AsSpan(PrefixLength));
        return bytes;
    }

    /// <summary>The length of the message that these bytes begin, with its prefix; only the prefix's while that is incomplete.</summary>
    /// <exception cref="InvalidDataException">They begin something else.</exception>
    public static int LengthOf(ReadOnlySpan<byte> begun) =>
        begun.Length < PrefixLength ? PrefixLength
        : begun[0] == 0 && BinaryPrimitives.ReadInt32BigEndian(begun[1..]) is >= 0 and var length ? checked(PrefixLength + length)
        : throw new InvalidDataException("the answer is not gRPC");

    /// <summary>The result does not refer to <paramref name="message"/>.</summary>
    public static T Decode<T>(Marshaller<T> marshaller, ReadOnlyMemory<byte> message) =>
        marshaller.ContextualDeserializer(new Payload(message[PrefixLength..]));

    private sealed class Payload(ReadOnlyMemory<byte> bytes) : DeserializationContext
    {
        public override int PayloadLength => bytes.Length;

        public override byte[] PayloadAsNewBuffer() => bytes.ToArray();

        public override ReadOnlySequence<byte> PayloadAsReadOnlySequence() => new(bytes);
    }
}
