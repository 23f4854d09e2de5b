using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Yaml;
using Ballast.ApiServer.Tests.Configuration;
using Ballast.ApiServer.Tests.Server;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Ballast.ApiServer.Tests.Authentication;

/// <summary>An OpenID provider with one key.</summary>
internal sealed class FakeIssuer : IDisposable
{
    private readonly FakeBackend _backend;
    private ECDsaSecurityKey _key = NewKey();

    public FakeIssuer(FakeBackend backend)
    {
        var path = $"/{Guid.NewGuid()}";
        (_backend, Url) = (backend, backend.Url + path);
        backend.Serve(path + "/.well-known/openid-configuration", () =>
            IsDown ? null : $$"""{"issuer":"{{Url}}","jwks_uri":"{{Url}}/keys"}"""
        );
        backend.Serve(path + "/keys", () =>
        {
            Fetches++;
            var point = _key.ECDsa.ExportParameters(includePrivateParameters: false).Q;
            var key = new
            {
                kty = "EC",
                crv = "P-256",
                kid = _key.KeyId,
                x = Base64UrlEncoder.Encode(point.X),
                y = Base64UrlEncoder.Encode(point.Y),
            };
            return JsonSerializer.Serialize(new { keys = new[] { key } });
        });
    }

    public string Url { get; }

    public int Fetches { get; private set; }

    public bool IsDown { get; set; }

    public void RotateKey() => _key = NewKey();

    /// <summary>An AuthenticationConfiguration with this issuer.</summary>
    public string Configuration(string fields) => $"{ConfiguredServer.Config}kind: AuthenticationConfiguration\njwt:\n{Entry(fields)}";

    public string Entry(string fields) =>
        $$"""- {issuer: {url: '{{Url}}', audiences: [k8s], certificateAuthority: {{JsonSerializer.Serialize(File.ReadAllText(_backend.AuthorityFile))}} }, {{fields}} }"""
        + "\n";

    /// <param name="claims">YAML. They replace those of a good token for jane; null removes one.</param>
    public string Token(string claims = "")
    {
        var payload = (JsonObject)YamlBody.Parse($"{{iss: '{Url}', aud: k8s, sub: jane, exp: 4000000000, {claims}}}").Value!;
        var json = JsonSerializer.Serialize(payload.Where(claim => claim.Value is not null).ToDictionary());
        return new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false }.CreateToken(json, new SigningCredentials(_key, "ES256"));
    }

    public void Dispose() => _key.ECDsa.Dispose();

    private static ECDsaSecurityKey NewKey() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256)) { KeyId = Guid.NewGuid().ToString() };
}
