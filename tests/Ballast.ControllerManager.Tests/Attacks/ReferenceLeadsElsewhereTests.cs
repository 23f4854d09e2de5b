using System.Collections.Concurrent;
using System.Net;
using Ballast.ControllerManager.HorizontalPodAutoscalers;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.Attacks;

/// <summary>A tenant's object names another in such a way that the path to it leads into a namespace that is not the tenant's.</summary>
public sealed class ReferenceLeadsElsewhereTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();

    [Fact]
    public async Task An_autoscaler_resizes_nothing_outside_its_namespace()
    {
        var strayed = new ConcurrentQueue<string>();
        _cluster.Server.Intercept = (request, _) =>
        {
            if (!request.RequestUri!.AbsolutePath.StartsWith("/apis/apps/v1/namespaces/victim/", StringComparison.Ordinal))
                return Task.FromResult<HttpResponseMessage?>(null);
            strayed.Enqueue($"{request.Method} {request.RequestUri}");
            var scale = new V1Scale
            {
                Metadata = new() { Name = "web", NamespaceProperty = "victim" },
                Spec = new() { Replicas = 3 },
            };
            return Task.FromResult<HttpResponseMessage?>(
                new(HttpStatusCode.OK) { RequestMessage = request, Content = new StringContent(KubernetesJson.Serialize(scale)) }
            );
        };
        await _cluster
            .Client.Resources<V2HorizontalPodAutoscaler>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = "reach", NamespaceProperty = "default" },
                    Spec = new()
                    {
                        MinReplicas = 7,
                        MaxReplicas = 7,
                        ScaleTargetRef = new()
                        {
                            ApiVersion = "apps/v1",
                            Kind = "Deployment",
                            Name = @"..\..\victim\deployments\web",
                        },
                    },
                },
                Cluster.Cancel
            );
        await _cluster.RunAsync(c => new HorizontalPodAutoscalerController(c));
        await _cluster.Events.UntilAsync("Warning FailedGetScale *");
        Assert.Empty(strayed);
    }

    [Fact]
    public async Task No_client_follows_a_name_out_of_its_folder() =>
        await Assert.ThrowsAsync<HttpRequestException>(() =>
            _cluster.Client.Resources<V1ConfigMap>().FindAsync("default", "..", Cluster.Cancel)
        );

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();
}
