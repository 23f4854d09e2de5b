using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Tests.Configuration;
using Ballast.ComponentBase.Serving;
using Ballast.Testing.ApiServer;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

[assembly: AssemblyFixture(typeof(FakeBackend))]

namespace Ballast.ApiServer.Tests.Configuration;

/// <summary>One HTTPS server that stands in for every webhook and token issuer that configuration files name.</summary>
public sealed class FakeBackend : IAsyncLifetime
{
    private readonly TestPki _pki = new(Directory.CreateTempSubdirectory("ballast-backend-").FullName);
    private readonly ConcurrentDictionary<string, Func<JsonObject, string?>> _answers = [];
    private readonly WebApplication _web;

    public FakeBackend()
    {
        _pki.Write("client", _pki.Client("kube-apiserver"));
        var certificate = X509Certificate2.CreateFromPemFile(_pki.PathOf("apiserver.crt"), _pki.PathOf("apiserver.key"));
        _web = new SecureServing(IPAddress.Loopback, 0, () => certificate) { RequestClientCertificate = true }.Build(
            NullLoggerFactory.Instance,
            AnswerAsync
        );
    }

    public string Url => _web.Urls.Single();

    public string AuthorityFile => _pki.PathOf("ca.crt");

    public void Serve(string path, Func<string?> answer) => _answers[path] = _ => answer();

    /// <summary>Serves a webhook that demands a client certificate and a token. An answer of null is a 400.</summary>
    /// <returns>The path of its kubeconfig.</returns>
    public string Webhook(Func<JsonObject, string?> answer)
    {
        var name = Guid.NewGuid().ToString();
        _answers["/" + name] = answer;
        File.WriteAllText(
            _pki.PathOf(name),
            $$$"""
            clusters: [{name: hook, cluster: {server: "{{{Url}}}/{{{name}}}", certificate-authority: ca.crt}}]
            users: [{name: api, user: {client-certificate: client.crt, client-key: client.key, token: sesame}}]
            contexts: [{name: hook, context: {cluster: hook, user: api}}]
            current-context: hook
            """
        );
        return _pki.PathOf(name);
    }

    public async ValueTask InitializeAsync() => await _web.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _web.DisposeAsync();
        _pki.Dispose();
        Directory.Delete(_pki.Folder, recursive: true);
    }

    private async Task AnswerAsync(HttpContext http)
    {
        var isWebhook = HttpMethods.IsPost(http.Request.Method);
        var body = isWebhook ? (await JsonNode.ParseAsync(http.Request.Body))!.AsObject() : [];
        if (isWebhook && (http.Connection.ClientCertificate is null || http.Request.Headers.Authorization != "Bearer sesame"))
            http.Response.StatusCode = 401;
        else if (_answers.GetValueOrDefault(http.Request.Path.Value!)?.Invoke(body) is { } answer)
            await http.Response.WriteAsync(answer);
        else
            http.Response.StatusCode = 400;
    }
}
