using System.Text;
using System.Text.Json.Nodes;
using Ballast.ComponentBase.Serving;

namespace Ballast.Client;

/// <summary>A kubeconfig with one context, which names no other file.</summary>
public static class InlineKubeconfig
{
    private const string Name = "test";

    /// <param name="path">Must not exist.</param>
    /// <param name="server">The API's address.</param>
    /// <param name="authority">The CA as PEM; null only for a server in this process whose CA is not known.</param>
    /// <param name="user">The client's certificate.</param>
    public static string Create(string path, Uri server, string? authority, PemPair user)
    {
        var cluster = new JsonObject { ["server"] = server.GetLeftPart(UriPartial.Authority) };
        if (authority is null)
            cluster["insecure-skip-tls-verify"] = true;
        else
            cluster["certificate-authority-data"] = Base64(authority);
        var document = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "Config",
            ["clusters"] = One("cluster", cluster),
            ["users"] = One(
                "user",
                new() { ["client-certificate-data"] = Base64(user.Certificate), ["client-key-data"] = Base64(user.Key) }
            ),
            ["contexts"] = One("context", new() { ["cluster"] = Name, ["user"] = Name }),
            ["current-context"] = Name,
        };
        PrivateFile.Create(path, ApiMachinery.Yaml.YamlWriter.Write(document));
        return path;
    }

    private static JsonArray One(string what, JsonObject fields) => new(new JsonObject { ["name"] = Name, [what] = fields });

    private static string Base64(string pem) => Convert.ToBase64String(Encoding.ASCII.GetBytes(pem));
}
