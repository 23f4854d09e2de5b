using System.Formats.Tar;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Server = Microsoft.AspNetCore.Builder.WebApplication;

namespace Ballast.Integration.Tests.Applications;

/// <summary>A registry on this machine's loopback. It has one image under every name, and wants a password for <c>private</c>.</summary>
internal static class LoopbackRegistry
{
    public const string User = "reader";
    public const string Password = "open sesame";

    public static async Task<Server> StartAsync(string archive)
    {
        var folder = Directory.CreateDirectory(archive + ".d").FullName;
        await TarFile.ExtractToDirectoryAsync(archive, folder, overwriteFiles: true);
        var manifest = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(folder, "index.json")))!["manifests"]![0]!;
        var (tagged, type) = ((string)manifest["digest"]!, (string)manifest["mediaType"]!);
        var login = "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:{Password}"));
        var builder = Server.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        var registry = builder.Build();
        registry.Run(http =>
        {
            var path = http.Request.Path.Value!.Split('/');
            if (path[2] == "private" && http.Request.Headers.Authorization != login)
            {
                http.Response.Headers.WWWAuthenticate = "Basic realm=\"test\"";
                return Results.Unauthorized().ExecuteAsync(http);
            }
            var digest = path[^2] == "manifests" ? tagged : path[^1];
            http.Response.Headers["Docker-Content-Digest"] = digest;
            return Results.File(Path.Combine(folder, "blobs", digest.Replace(':', '/')), type).ExecuteAsync(http);
        });
        await registry.StartAsync();
        return registry;
    }
}
