using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Tests.Compatibility;
using Ballast.ApiServer.Tests.Groups;
using Ballast.ComponentBase;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;

namespace Ballast.ApiServer.Tests.Versions;

/// <summary>A cluster in the middle of an upgrade: servers of 1.36 and 1.37 in one process, on one etcd.</summary>
public sealed class TwoVersions : IAsyncLifetime
{
    public EtcdCluster Etcd { get; private set; } = null!;

    public TestApiServer Old { get; private set; } = null!;

    public TestApiServer New { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Etcd = await EtcdCluster.StartAsync();
        Old = await TestApiServer.StartAsync(Etcd, o => o with { KubernetesVersion = KubernetesVersion.Find(36)! });
        New = await TestApiServer.StartAsync(Etcd, o =>
            o with
            {
                KubernetesVersion = KubernetesVersion.Find(37)!,
                EnableAdmissionPlugins = ["NodeRestriction"],
            }
        );
    }

    public async ValueTask DisposeAsync()
    {
        await New.DisposeAsync();
        await Old.DisposeAsync();
        await Etcd.DisposeAsync();
    }
}

internal static class Requests
{
    extension(HttpClient client)
    {
        public Task<Written> PostYamlAsync(string path, string yaml) => client.WriteAsync(HttpMethod.Post, path, BuiltIns.Yaml(yaml));

        public Task<Written> ApplyAsync(string path, string manager, string yaml) =>
            client.WriteAsync(HttpMethod.Patch, $"{path}?fieldManager={manager}", BuiltIns.Yaml(yaml), "application/apply-patch+yaml");

        public async Task<HttpStatusCode> CodeOfAsync(string path)
        {
            using var answer = await client.GetAsync(path, TestContext.Current.CancellationToken);
            return answer.StatusCode;
        }

        public async Task<Written> ReadAsync(string path) =>
            new(200, JsonNode.Parse(await client.GetStringAsync(path, TestContext.Current.CancellationToken))!.AsObject(), []);
    }
}
