using System.Net;
using System.Security.Cryptography.X509Certificates;
using Ballast.Client;
using Ballast.ComponentBase.Http;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;
using Ballast.Drills.Workloads;
using k8s.Models;

namespace Ballast.Drills.Scenarios;

internal sealed class TenantFlood()
    : Scenario(
        "tenant-flood",
        "A service account keeps 200 lists of 768 KiB under way, and never backs off. Everyone else is still served."
    )
{
    private const int Requests = 200;

    internal override IReadOnlyList<Limit> Limits => [NothingFails, .. OnlyAPause(seconds: 5)];

    internal override async Task PlayAsync(Stage stage)
    {
        var token = await CreateTenantAsync(stage.Target.Api, stage.Sandbox, stage.Cancel);
        using var authority = X509Certificate2.CreateFromPem(await File.ReadAllTextAsync(stage.Target.Cluster.CaFile, stage.Cancel));
        using var tenant = new HttpClient(new HttpTransport { Trust = ServerTrust.Of([authority]) }.CreateHandler());
        tenant.DefaultRequestVersion = HttpVersion.Version20;
        tenant.DefaultRequestHeaders.Authorization = new("Bearer", token);
        var list = new Uri(stage.Target.Api.BaseUri, $"api/v1/namespaces/{stage.Sandbox.Namespace}/configmaps");
        var served = 0;
        var throttled = 0;

        stage.Fault("start the flood");
        await using (var flood = new Loops(stage.Seen, stage.Target.Time))
        {
            for (var i = 0; i < Requests; i++)
                flood.Repeat(0.001, ListAsync);
            await stage.UntilAsync("the flood is under way", () => served > 0);
            await stage.HoldAsync();
        }

        stage.Print($"end the flood: {served} lists were served, {throttled} got 429");

        async Task ListAsync(CancellationToken cancel)
        {
            using var answer = await tenant.GetAsync(list, HttpCompletionOption.ResponseHeadersRead, cancel);
            await answer.Content.CopyToAsync(Stream.Null, cancel);
            if (answer.IsSuccessStatusCode)
                Interlocked.Increment(ref served);
            else if (answer.StatusCode == HttpStatusCode.TooManyRequests)
                Interlocked.Increment(ref throttled);
        }
    }

    /// <returns>The token of a service account that may view the namespace, which now has much to list.</returns>
    private static async Task<string> CreateTenantAsync(ApiClient api, Sandbox sandbox, CancellationToken cancel)
    {
        var data = new Dictionary<string, string> { ["bulk"] = new('x', 256 << 10) };
        for (var i = 0; i < 3; i++)
            await api.Resources<V1ConfigMap>().CreateAsync(new() { Metadata = sandbox.Metadata($"bulk-{i}"), Data = data }, cancel);

        var accounts = api.Resources<V1ServiceAccount>();
        var tenant = sandbox.Metadata("tenant");
        var binding = new V1RoleBinding
        {
            Metadata = tenant,
            RoleRef = new()
            {
                ApiGroup = "rbac.authorization.k8s.io",
                Kind = "ClusterRole",
                Name = "view",
            },
            Subjects =
            [
                new()
                {
                    Kind = "ServiceAccount",
                    Name = tenant.Name,
                    NamespaceProperty = sandbox.Namespace,
                },
            ],
        };
        await accounts.CreateAsync(new() { Metadata = tenant }, cancel);
        await api.Resources<V1RoleBinding>().CreateAsync(binding, cancel);
        var request = new Authenticationv1TokenRequest
        {
            ApiVersion = "authentication.k8s.io/v1",
            Kind = "TokenRequest",
            Spec = new(),
        };
        return (await accounts.RequestAsync(sandbox.Namespace, tenant.Name, "token", request, cancel)).Status.Token;
    }
}
