using Ballast.ApiServer.Tests.Server;
using Ballast.Testing.ApiServer;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Tests.Handlers.Connect;

/// <summary>An API server with one node, <c>n1</c>, that runs the pod <c>default/web</c>. Each test plays the kubelet.</summary>
public sealed class FakeNode(ApiServerFixture fixture) : IAsyncLifetime
{
    public const string Pods = "/api/v1/namespaces/default/pods";

    private readonly TestPki _pki = new(Directory.CreateTempSubdirectory("ballast-kubelet-").FullName);
    private FakeKubelet _kubelet = null!;

    public TestApiServer Server { get; private set; } = null!;

    public RequestDelegate Kubelet { get; set; } = _ => Task.CompletedTask;

    public async ValueTask InitializeAsync()
    {
        _kubelet = await FakeKubelet.StartAsync(_pki, http => Kubelet(http));
        _pki.Write("client", _pki.Client("kube-apiserver-kubelet-client"));
        Server = await StartServerAsync();
        await CreateAsync(
            "/api/v1/nodes",
            """{"metadata":{"name":"n1"}}""",
            $$"""
            {"addresses":[{"type":"InternalIP","address":"127.0.0.1"}], "daemonEndpoints":{"kubeletEndpoint":{"Port":{{_kubelet.Port}} } },
             "conditions":[{"type":"Ready","status":"True"}], "allocatable":{"cpu":"2","memory":"1Gi"} }
            """
        );
        await CreateAsync("/api/v1/namespaces/default/serviceaccounts", """{"metadata":{"name":"default"}}""");
        await RunPodAsync("web", "n1");
    }

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        await _kubelet.DisposeAsync();
        _pki.Dispose();
        Directory.Delete(_pki.Folder, recursive: true);
    }

    public Task<TestApiServer> StartServerAsync() =>
        TestApiServer.StartAsync(fixture.Etcd, o =>
            o with
            {
                EtcdPrefix = "/" + Path.GetFileName(_pki.Folder),
                KubeletClientCertificate = _pki.PathOf("client.crt"),
                KubeletClientKey = _pki.PathOf("client.key"),
            }
        );

    public Task RunPodAsync(string name, string node) =>
        CreateAsync(
            Pods,
            $$"""{"metadata":{"name":"{{name}}","labels":{"app":"a"} },"spec":{"nodeName":"{{node}}","containers":[{"name":"c","image":"i"}]} }""",
            """{"phase":"Running"}"""
        );

    public async Task CreateAsync(string path, string body, string? status = null)
    {
        var (code, made) = await Server.SendAsync(HttpMethod.Post, path, body);
        if ((int)code < 300 && status is not null)
            (code, made) = await Server.SendAsync(
                HttpMethod.Patch,
                $"{path}/{made["metadata"]!["name"]}/status",
                $$"""{"status":{{status}} }""",
                "application/merge-patch+json"
            );
        Assert.True((int)code < 300, made.ToJsonString());
    }
}
