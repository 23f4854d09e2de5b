using System.Text.Json.Nodes;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Storage.Encryption;

namespace Ballast.ApiServer.Server;

/// <summary><c>/debug/keys</c>: the hashes of the keys that this server has loaded, which its files cannot tell.</summary>
internal sealed class KeysReport(EncryptionAtRest encryption, ServerAuthentication authentication)
{
    public const string Path = "/debug/keys";

    private static readonly TimeSpan Lately = TimeSpan.FromMinutes(1);

    public Task ServeAsync(ApiRequest request)
    {
        var secrets = encryption.Current.For(new("", "secrets"));
        var tokens = authentication.ServiceAccounts;
        var report = new JsonObject
        {
            ["secrets"] = Keys((secrets.Writer as LocalKeyProvider)?.Hash, secrets.Readers.OfType<LocalKeyProvider>().Select(k => k.Hash)),
            ["serviceAccounts"] = Keys(tokens.Signing.Kid, tokens.Keys.Select(key => key.KeyId)),
            ["oldTokenUsers"] = List(authentication.OldKeyUses.Within(Lately)),
        };
        return Answer.DocumentAsync(request, 200, report);
    }

    private static JsonObject Keys(string? writes, IEnumerable<string> reads) => new() { ["writes"] = writes, ["reads"] = List(reads) };

    private static JsonArray List(IEnumerable<string> texts) => [.. texts.Select(text => (JsonNode)text)];
}
