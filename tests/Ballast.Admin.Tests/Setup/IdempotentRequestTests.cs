using System.Net;
using Ballast.Admin.Hosts;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.Testing.Api;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Admin.Tests.Setup;

/// <summary>After a restore, the endpoint may still lead to an API server whose etcd member was removed.</summary>
public sealed class IdempotentRequestTests : IDisposable
{
    private readonly InMemoryApiServer _server = new();
    private readonly ApiClient _api;

    public IdempotentRequestTests() => _api = _server.CreateClient();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _api.Dispose();
        _server.Dispose();
    }

    [Theory]
    [InlineData(null)]
    [InlineData(HttpStatusCode.ServiceUnavailable)]
    [InlineData(HttpStatusCode.GatewayTimeout)]
    public async Task A_request_that_is_reset_or_finds_no_etcd_is_sent_again(HttpStatusCode? code)
    {
        await _api.Resources<V1Node>().CreateAsync(new() { Metadata = new() { Name = "cp1" } }, Cancel);
        FailOnce(code);

        await MarkAsync(TimeSpan.FromMinutes(1));

        var node = await _api.Resources<V1Node>().FindAsync(null, "cp1", Cancel);
        Assert.Contains("node-role.kubernetes.io/control-plane", node!.Metadata.Labels.Keys);
    }

    [Fact]
    public async Task The_record_of_a_witness_is_sent_again_after_a_reset()
    {
        using var folder = new TemporaryFolder();
        var host = new Host("w", IPAddress.Loopback, new(folder.Path));
        Directory.CreateDirectory(Path.GetDirectoryName(host.Paths.KubeletFlags)!);
        await File.WriteAllTextAsync(host.Paths.KubeletFlags, "KUBELET_KUBEADM_ARGS=\"--v=1\"\n", Cancel);
        var sent = 0;
        _server.Intercept = (_, _) =>
            ++sent == 1 ? throw Reset() : Task.FromResult<HttpResponseMessage?>(new() { Content = new StringContent("{}") });

        await Witnesses.RecordAsync(_api, host, Cancel);

        Assert.Equal(2, sent);
    }

    [Fact]
    public async Task A_refusal_is_not_waited_out()
    {
        FailOnce(HttpStatusCode.Forbidden);

        await Assert.ThrowsAsync<HttpOperationException>(() => MarkAsync(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public async Task When_the_time_is_over_the_last_failure_is_reported()
    {
        FailOnce(null);

        await Assert.ThrowsAsync<HttpRequestException>(() => MarkAsync(TimeSpan.Zero));
    }

    private static HttpRequestException Reset() => new("the request has failed", new IOException("Connection reset by peer"));

    private Task MarkAsync(TimeSpan timeout) => ClusterObjects.MarkControlPlaneAsync(_api, "cp1", timeout, TimeProvider.System, Cancel);

    /// <param name="code">Null resets the connection.</param>
    private void FailOnce(HttpStatusCode? code) =>
        _server.Intercept = (_, _) =>
        {
            _server.Intercept = null;
            return code is { } status ? Task.FromResult<HttpResponseMessage?>(new(status)) : throw Reset();
        };
}
