using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Yaml;
using Ballast.Backups.Proofs;
using Ballast.Client;
using Ballast.Testing;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;

namespace Ballast.Backups.Tests;

/// <summary>An object was stored in <c>v1</c>, and an operator's upgrade has changed its definition since.</summary>
public sealed class CustomResourceProofTests
{
    private const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    private const string Key = "/registry/example.com/things/a";
    private const string Stored = """
        {"apiVersion": "example.com/v1", "kind": "Thing", "size": 1, "parts": [{"old": 1}],
         "metadata": {"name": "a", "uid": "u", "generation": 1, "creationTimestamp": "2020-01-01T00:00:00Z"}}
        """;

    // It drops a field, and has two defaults.
    private const string Schema = """
        schema: {openAPIV3Schema: {type: object, properties: {size: {type: integer}, color: {type: string, default: red},
            parts: {type: array, items: {type: object, properties: {new: {type: integer, default: 2}}}}}}}
        """;

    private const string Webhook = "Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: {service: {namespace: a, name: b}}}";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true, true, "None", true)]
    [InlineData(false, true, "None", true)]
    [InlineData(false, false, "None", false)]
    [InlineData(true, true, Webhook, false)]
    [InlineData(false, true, Webhook, false)]
    public async Task It_fails_no_proof_unless_a_value_differs(bool servesOld, bool servesNew, string strategy, bool isCompared)
    {
        await using var cluster = await EtcdCluster.StartAsync();
        using var etcd = cluster.CreateClient();
        var revision = (await etcd.KeyValues.PutIfModRevisionAsync(Key, 0, System.Text.Encoding.UTF8.GetBytes(Stored), 0, Cancel)).Revision;
        await using var server = await TestApiServer.StartAsync(cluster);
        using var api = ClientFactory.Create(server.KubeconfigPath, "test");
        var definition = $$"""
            metadata: {name: things.example.com}
            spec:
              group: example.com
              scope: Cluster
              names: {plural: things, kind: Thing}
              conversion: {strategy: {{strategy}} }
              versions:
              - {name: v1, served: {{servesOld}}, storage: false, {{Schema}} }
              - {name: v2, served: {{servesNew}}, storage: true, {{Schema}} }
            """;
        var created = await server.SendAsync(HttpMethod.Post, Definitions, YamlBody.Parse(definition).Value!.ToJsonString());
        Assert.True(created.Code == HttpStatusCode.Created, created.Body.ToJsonString());
        await Eventually.TrueAsync(async () =>
            !servesNew || (await server.Admin.GetAsync("/apis/example.com/v2", Cancel)).StatusCode == HttpStatusCode.OK
        );

        Assert.Null(await DifferenceAsync(size: 1));
        Assert.Equal(isCompared, await DifferenceAsync(size: 2) is not null);

        Task<string?> DifferenceAsync(int size)
        {
            var stored = JsonNode.Parse(Stored)!.AsObject();
            stored["size"] = size;
            return SnapshotProof.ObjectDifferenceAsync(new(api, revision), etcd, [(Key, stored, revision)], Cancel);
        }
    }
}
