using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Server;
using Ballast.ApiServer.Tests.Authentication;
using Ballast.ApiServer.Tests.Configuration;
using Ballast.ComponentBase.Commands;
using Ballast.Testing;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Server;

/// <summary>A server that audits, takes JWTs, asks webhooks, and has little memory for lists. Its tests run one at a time.</summary>
public sealed class ConfiguredServer(ApiServerFixture shared, FakeBackend backend) : IAsyncLifetime
{
    public const string Config = "apiVersion: apiserver.config.k8s.io/v1\n";

    private readonly TemporaryFile _log = new("");
    private readonly TemporaryFile _policy = new(
        """
        apiVersion: audit.k8s.io/v1
        kind: Policy
        omitManagedFields: true
        rules:
        - {level: Metadata, resources: [{resources: [secrets]}]}
        - {level: RequestResponse, resources: [{resources: [podtemplates]}], omitStages: [RequestReceived]}
        """
    );

    public TestApiServer Server { get; private set; } = null!;

    public ConcurrentQueue<JsonObject> AuditWebhookEvents { get; } = [];

    internal FakeIssuer Issuer { get; } = new(backend);

    internal TemporaryFile Authentication { get; } = new("");

    internal TemporaryFile Authorization { get; } = new("");

    public async ValueTask InitializeAsync()
    {
        Authentication.Write(
            Issuer.Configuration("claimMappings: {username: {expression: '\"sso:\" + claims.sub'}, groups: {claim: groups, prefix: ''}}")
        );
        var friends = backend.Webhook(review => review.Text("spec", "user") == "unlucky" ? null : """{"status":{"allowed":true}}""");
        Authorization.Write(AuthorizationFile(friends, "Deny", "'friends' in request.groups", then: "RBAC"));
        var tokens = backend.Webhook(review =>
            review.Text("spec", "token") == "opaque" ? """{"status":{"authenticated":true,"user":{"username":"otto"}}}""" : "{}"
        );
        var audit = backend.Webhook(list =>
        {
            list.Objects("items").ToList().ForEach(AuditWebhookEvents.Enqueue);
            return "";
        });
        var flags = await ParseAsync(
            $"--audit-policy-file={_policy.Path} --audit-log-path={_log.Path} --audit-webhook-config-file={audit} "
                + "--audit-webhook-batch-max-wait=10ms --audit-webhook-truncate-enabled --audit-webhook-truncate-max-event-size=4000 "
                + $"--authentication-config={Authentication.Path} --authentication-token-webhook-config-file={tokens} "
                + $"--authorization-config={Authorization.Path}"
        );
        Server = await TestApiServer.StartAsync(shared.Etcd, options =>
            options with
            {
                Audit = flags.Audit,
                ExternalAuthentication = flags.ExternalAuthentication,
                Authorization = flags.Authorization,
                ListMemoryBudget = 10,
                RequestTimeout = TimeSpan.FromMinutes(10), // no wait ends by itself
            }
        );
    }

    /// <summary>The options that a command line amounts to.</summary>
    public static async Task<ApiServerOptions> ParseAsync(string arguments)
    {
        ApiServerFlags? flags = null;
        var command = ComponentCommand.Create("kube-apiserver", "", set =>
        {
            flags = new(set);
            return (_, _) => Task.FromResult(0);
        });
        Assert.Equal(0, await command.Parse("--etcd-servers=http://127.0.0.1:1 --bind-address=127.0.0.1 " + arguments).InvokeAsync());
        return flags!.ToOptions();
    }

    public static string AuthorizationFile(string kubeconfig, string failurePolicy, string condition, string then) =>
        $$"""
            {{Config}}kind: AuthorizationConfiguration
            authorizers:
            - type: Webhook
              name: hook
              webhook:
                timeout: 30s
                authorizedTTL: 1m
                subjectAccessReviewVersion: v1
                matchConditionSubjectAccessReviewVersion: v1
                failurePolicy: {{failurePolicy}}
                connectionInfo: {type: KubeConfigFile, kubeConfigFile: {{kubeconfig}}}
                matchConditions: [{expression: "{{condition}}"}]
            - {type: {{then}}, name: last}
            """;

    /// <summary>Waits until the log has so many events of a request.</summary>
    public async Task<List<JsonObject>> AuditedAsync(HttpResponseMessage answer, int count)
    {
        var (id, events) = (answer.Headers.GetValues("Audit-Id").Single(), new List<JsonObject>());
        await Eventually.TrueAsync(() =>
        {
            events =
            [
                .. File.ReadAllText(_log.Path)
                    .Split('\n')[..^1]
                    .Where(line => line.Contains(id))
                    .Select(line => JsonNode.Parse(line)!.AsObject()),
            ];
            return events.Count == count;
        });
        return events;
    }

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        foreach (var part in new IDisposable[] { _log, _policy, Authentication, Authorization, Issuer })
            part.Dispose();
    }
}

[CollectionDefinition(nameof(ConfiguredServer))]
public sealed class ConfiguredServerDefinition : ICollectionFixture<ConfiguredServer>;
