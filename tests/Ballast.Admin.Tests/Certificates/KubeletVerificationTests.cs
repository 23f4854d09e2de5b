using Ballast.Admin.Certificates;
using Ballast.Testing;
using Ballast.Testing.Api;
using k8s.Models;

namespace Ballast.Admin.Tests.Certificates;

public sealed class KubeletVerificationTests : IDisposable
{
    private readonly string _authority = Path.GetTempFileName();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => File.Delete(_authority);

    [Fact]
    public async Task Kubelets_that_could_not_be_tried_are_named()
    {
        using var authority = new ForeignAuthority("kubelets");
        await File.WriteAllTextAsync(_authority, authority.Pem, Cancel);
        using var server = new InMemoryApiServer();
        using var api = server.CreateClient();
        foreach (var node in new[] { Node("silent", ready: "True"), Node("dead", ready: "Unknown") })
            await api.Resources<V1Node>().CreateAsync(node, Cancel);
        var (verification, steps) = (new KubeletVerification(api, _authority, TimeProvider.System), new NoSteps());

        await verification.RequireAsync("logs fail", steps, Cancel);

        Assert.Matches("^the kubelets of dead, silent .*not verified", Assert.Single(steps.Warnings));
        Assert.Empty(await verification.RefusedAsync(Cancel));
    }

    private static V1Node Node(string name, string ready) =>
        new()
        {
            Metadata = new() { Name = name },
            Status = new()
            {
                Conditions = [new() { Type = "Ready", Status = ready }],
                Addresses = [new() { Type = "InternalIP", Address = "127.0.0.1" }],
                DaemonEndpoints = new() { KubeletEndpoint = new() { Port = TestPort.Reserve() } },
            },
        };
}
