using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Ballast.Scheduler.Framework;

/// <summary>Stands in for a text of any length as the key of a cache.</summary>
internal static class Digest
{
    public static UInt128 Of(string text) =>
        text.Length == 0 ? 0 : BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
