using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Ballast.Testing.S3;

/// <summary>An HTTP server on loopback that answers as a test says: S3, or a service that hands out credentials.</summary>
public sealed class ScriptedServer : IAsyncDisposable
{
    public const string EmptyList = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";

    /// <summary>Credentials as an instance or a container gets them.</summary>
    public const string Role = """
        {"Code":"Success","AccessKeyId":"role","SecretAccessKey":"s","Token":"t","Expiration":"2099-01-01T00:00:00Z"}
        """;

    private readonly WebApplication _app;

    private ScriptedServer(WebApplication app) => _app = app;

    public string Url => _app.Urls.Single();

    public ConcurrentQueue<(string Line, Dictionary<string, string> Headers)> Requests { get; } = new();

    /// <summary>The key, the region and the session token of the last request.</summary>
    public (string Key, string Region, string? Token) Signer
    {
        get
        {
            var headers = Requests.Last().Headers;
            var scope = headers["Authorization"].Split("Credential=")[1].Split('/');
            return (scope[0], scope[2], headers.GetValueOrDefault("x-amz-security-token"));
        }
    }

    public static Task<ScriptedServer> EmptyBucketAsync() => StartAsync(http => http.Response.WriteAsync(EmptyList));

    /// <param name="answer">Gets every request.</param>
    /// <param name="certificate">Null for plain HTTP.</param>
    public static async Task<ScriptedServer> StartAsync(RequestDelegate answer, X509Certificate2? certificate = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, Secure));
        var server = new ScriptedServer(builder.Build());
        server._app.Run(http =>
        {
            var request = http.Request;
            var headers = request.Headers.ToDictionary(h => h.Key, h => h.Value.ToString(), StringComparer.OrdinalIgnoreCase);
            // The SDK names some operations in x-id, which means nothing to a server.
            var query = QueryString.Create(request.Query.Where(parameter => parameter.Key != "x-id"));
            server.Requests.Enqueue(($"{request.Method} {request.Path}{query}", headers));
            return answer(http);
        });
        await server._app.StartAsync();
        return server;

        void Secure(ListenOptions listener)
        {
            if (certificate is not null)
                listener.UseHttps(certificate);
        }
    }

    /// <summary>EC2's metadata service, with a role whose key is <c>role</c>. It answers only requests with a token.</summary>
    public static Task<ScriptedServer> InstanceMetadataAsync() =>
        StartAsync(http =>
            (http.Request.Path.Value!.TrimEnd('/'), http.Request.Headers["x-aws-ec2-metadata-token"].ToString()) switch
            {
                ("/latest/api/token", _) => http.Response.WriteAsync("v2"),
                ("/latest/meta-data/iam/security-credentials", "v2") => http.Response.WriteAsync("backups"),
                ("/latest/meta-data/iam/security-credentials/backups", "v2") => http.Response.WriteAsync(Role),
                _ => RefuseAsync(http, 401, "Unauthorized"),
            }
        );

    /// <summary>STS's answer to <c>AssumeRole</c> or <c>AssumeRoleWithWebIdentity</c>, with the key <c>assumed</c>.</summary>
    public static Task GrantRoleAsync(HttpContext http, string action) =>
        http.Response.WriteAsync(
            $"<{action}Response><{action}Result><Credentials><AccessKeyId>assumed</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"
                + "<SessionToken>t</SessionToken><Expiration>2099-01-01T00:00:00Z</Expiration></Credentials>"
                + $"</{action}Result></{action}Response>"
        );

    public static Task RefuseAsync(HttpContext http, int status, string code, string more = "")
    {
        http.Response.StatusCode = status;
        return http.Response.WriteAsync($"<Error><Code>{code}</Code><Message>{code}</Message>{more}</Error>");
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();
}
