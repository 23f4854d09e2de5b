using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Apply.Support;

/// <summary>Takes credentials out of text: by their shape, by the name in front of them, and those whose value it was told.</summary>
internal sealed partial class Redactor
{
    public const string Mask = "REDACTED";

    /// <summary>A shorter word would be masked wherever it happens to stand, which also gives it away.</summary>
    private const int ShortestSecret = 6;

    private const string SecretName =
        @"(?:passw(?:or)?d|[-_]pass|secret[-_]key[-_]base|passphrase|pwd|secret|token|credentials?|authorization|(?:api|access|secret|private|certificate)[-_]?key(?:[-_]?id)?|key-data)";

    private const string Assignment = $"""({SecretName}|"auth)[\\"']*[ \t]*([:=]|%3D)[ \t]*((Bearer|Basic|Token|Digest|Negotiate) )?""";
    private const string Variable = $"""{SecretName}[\\"]*, ?[\\"]*value[\\"]*: ?""";
    private const string Prefix = $@"--(\w+-)*{SecretName} |Bearer |[?&](sig|[\w-]*signature|key|command)=";
    private const string Value = """\\"[^"\n]*"|"([^"\\\n]|\\.)*"|'[^'\n]*'|\S+""";

    // Linear, whatever a log holds.
    private const RegexOptions Linear = RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture;

    private readonly HashSet<string> _known = [];

    /// <summary>Masks a value wherever it stands, also in base64 and in a URL.</summary>
    public void Learn(string secret)
    {
        if (secret.Length < ShortestSecret)
            return;
        lock (_known)
            _known.UnionWith([secret, Uri.EscapeDataString(secret), Convert.ToBase64String(Encoding.UTF8.GetBytes(secret)).TrimEnd('=')]);
    }

    public string Text(string text)
    {
        text = RuntimeError().Replace(text, "${kept}" + Mask);
        text = Named()
            .Replace(PrivateKey().Replace(AuditEvent().Replace(text, ""), Mask), found =>
                found.Value[found.Groups["kept"].Length..] is "true" or "false" or "forbidden"
                    ? found.Value
                    : found.Groups["kept"].Value + Mask
            );
        text = UrlLogin().Replace(Token().Replace(text, Mask), $"://{Mask}@");
        text = LongWord().Replace(text, word => IsBase64(word.Value) ? Mask : word.Value);
        lock (_known)
            return _known
                .OrderByDescending(secret => secret.Length)
                .Aggregate(text, (all, secret) => all.Replace(secret, Mask, StringComparison.Ordinal));
    }

    /// <summary>
    /// Also drops the comments, and the fields in which users may have written anything. It learns the secrets among them.
    /// </summary>
    public string Yaml(string text) =>
        ConfigurationFile.Parse(text, "").Documents.Select(document => document.Value).OfType<JsonObject>().ToList() is [_, ..] documents
            ? string.Join("---\n", documents.Select(document => YamlWriter.Write(Clean(document, "", isFree: false)!)))
            : "# Left out: it is not valid YAML, or cannot be read, or is too large.\n";

    private JsonNode? Clean(JsonNode? node, string name, bool isFree)
    {
        isFree |= name is "values" or "env" or "extraEnvs" or "httpHeaders" or "staticPodURLHeader" or "data" or "stringData";
        switch (node)
        {
            case JsonObject { Count: 2 } pair when pair["name"] is JsonValue key && pair["value"] is { } value:
                return new JsonObject { ["name"] = Text($"{key}"), ["value"] = Clean(value, $"{key}", isFree) };
            case JsonObject fields:
                return new JsonObject(fields.Select(field => KeyValuePair.Create(field.Key, Clean(field.Value, field.Key, isFree))));
            case JsonArray items:
                return new JsonArray([.. items.Select(item => Clean(item, name, isFree))]);
            case not null when name is "webhook" or "heartbeat" || EndsInSecretName().IsMatch(name):
                Learn($"{node}");
                return Mask;
            default:
                return isFree ? Mask
                    : node is JsonValue scalar && scalar.TryGetValue<string>(out var words) ? Text(words)
                    : node?.DeepClone();
        }
    }

    /// <summary>Paths, hashes and names in CamelCase are as long, but have few capitals or none.</summary>
    private static bool IsBase64(string word) =>
        Math.Min(word.Count(char.IsAsciiLetterUpper), word.Count(char.IsAsciiLetterLower)) * 5 >= word.Length;

    [GeneratedRegex($"{SecretName}$", RegexOptions.IgnoreCase)]
    private static partial Regex EndsInSecretName();

    [GeneratedRegex(
        $"""(?<kept>{Assignment}|{Variable}|{Prefix})({Value})|(?<kept>"(data|stringData)\\?": ?)\x7B[^\n]*""",
        Linear | RegexOptions.IgnoreCase
    )]
    private static partial Regex Named();

    /// <summary>
    /// With <c>--audit-log-path=-</c> they are in the API server's log. They hold the commands of <c>exec</c>, and objects.
    /// </summary>
    [GeneratedRegex("^.*\"auditID\":.*\n?", Linear | RegexOptions.Multiline)]
    private static partial Regex AuditEvent();

    [GeneratedRegex(@"-----BEGIN [A-Z ]*PRIVATE KEY-----[A-Za-z0-9+/=\\\s]*(-----END [A-Z ]*-----)?", Linear)]
    private static partial Regex PrivateKey();

    /// <summary>From its first quote on: these errors quote variables, commands and paths, into which Secrets have been expanded.</summary>
    [GeneratedRegex(
        """(?<kept>(OCI runtime \w+ failed|unable to start container process|prepare subPath)(n't|[^"'`\\\n])*)["'`\\].*(\n\t.*)*""",
        Linear
    )]
    private static partial Regex RuntimeError();

    /// <summary>A JWT, or a bootstrap token.</summary>
    [GeneratedRegex(@"eyJ[\w-]+\.[\w-]+\.[\w-]*|\b[a-z0-9]{6}\.[a-z0-9]{16}\b", Linear)]
    private static partial Regex Token();

    [GeneratedRegex(@"://([^/\s]*|[^/:\s]+:[^\s,]*)@", Linear)]
    private static partial Regex UrlLogin();

    [GeneratedRegex("[A-Za-z0-9+/]{40,}=*", Linear)]
    private static partial Regex LongWord();
}
