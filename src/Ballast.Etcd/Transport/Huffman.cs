namespace Ballast.Etcd.Transport;

/// <summary>Reads HPACK's Huffman code (RFC 7541, appendix B), as far as gRPC's headers need it: they are printable ASCII.</summary>
internal static class Huffman
{
    /// <summary>The symbols by the length of their codes. The code is canonical: codes count up in this order.</summary>
    private static readonly string[] ByLength =
    [
        .. Enumerable
            .Range(0, 20)
            .Select(bits =>
                bits switch
                {
                    5 => "012aceiost",
                    6 => " %-./3456789=A_bdfghlmnpru",
                    7 => ":BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz",
                    8 => "&*,;XZ",
                    10 => "!\"()?",
                    11 => "'+|",
                    12 => "#>",
                    13 => "\0$@[]~",
                    14 => "^}",
                    15 => "<`{",
                    19 => "\\",
                    _ => "",
                }
            ),
    ];

    /// <summary>Ends early where <paramref name="text"/> is full, or at a symbol that is not ASCII.</summary>
    /// <returns>The length of the text.</returns>
    public static int Decode(ReadOnlySpan<byte> coded, Span<char> text)
    {
        // The rank of the code so far among the codes of its length.
        var (written, bits, rank) = (0, 0, 0);
        for (var i = 0; i < coded.Length * 8 && written < text.Length && bits + 1 < ByLength.Length; i++)
        {
            rank = (rank << 1) | ((coded[i >> 3] >> (7 - (i & 7))) & 1);
            var symbols = ByLength[++bits];
            if (rank < symbols.Length)
                (text[written++], bits, rank) = (symbols[rank], 0, 0);
            else
                rank -= symbols.Length;
        }
        return written;
    }
}
