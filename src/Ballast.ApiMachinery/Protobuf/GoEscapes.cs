using System.Text;
using System.Text.RegularExpressions;

namespace Ballast.ApiMachinery.Protobuf;

/// <summary>
/// Escapes JSON as Go does. Upstream's controllers compare the JSON in a ControllerRevision with their own, byte by byte. If
/// <c>&amp;&amp;</c> in a command came back spelled differently, they would make a new revision and replace the pods.
/// </summary>
internal static partial class GoEscapes
{
    public static ReadOnlySpan<byte> Apply(ReadOnlySpan<byte> json) =>
        json.ContainsAny("<>&"u8) || json.IndexOf(@"\u"u8) >= 0
            ? Encoding.UTF8.GetBytes(Spelling().Replace(Encoding.UTF8.GetString(json), match => Respell(match.Value)))
            : json;

    private static string Respell(string text) =>
        (text is ['\\', 'u', .. var hex] ? (char)Convert.ToUInt16(hex, 16) : text[0]) switch
        {
            '\\' => @"\\",
            '"' => "\\\"",
            var c and (< ' ' or '<' or '>' or '&' or '\u2028' or '\u2029') => $@"\u{(int)c:x4}",
            var c => c.ToString(),
        };

    [GeneratedRegex(@"\\\\|\\u[0-9a-fA-F]{4}|[<>&]")]
    private static partial Regex Spelling();
}
