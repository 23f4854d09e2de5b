using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;
using Ballast.Drills.Workloads;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Drills.Scenarios;

internal sealed class WebhookDead()
    : Scenario(
        "webhook-dead",
        "A dead webhook fails closed on everything outside the drill's namespace. Leaders and nodes still renew their leases."
    )
{
    private static readonly Limit Heard = Measure.Until("nodes heard", "every node had renewed its lease").AtMost(15);

    internal override IReadOnlyList<Limit> Limits =>
        [Heard, NothingFails, Measure.SchedulerStall.AtMost(3), Measure.ControllerStall.AtMost(3), LeadersStay, ApplicationUnharmed];

    internal override async Task PlayAsync(Stage stage)
    {
        var api = stage.Target.Api;
        var name = stage.Sandbox.Namespace;
        var webhooks = api.Resources<V1ValidatingWebhookConfiguration>();
        stage.Fault("register a webhook whose Service does not exist");
        stage.Repairs.Add($"delete the ValidatingWebhookConfiguration {name}", () => stage.InsistAsync(async cancel =>
            {
                await webhooks.DeleteCollectionAsync(ListScope.One(null, name), null, cancel);
                return null;
            }));
        await webhooks.CreateAsync(CatchAll(name), CancellationToken.None);
        await stage.UntilAsync("ordinary writes are refused", cancel => IsBlockedAsync(api, name, cancel));

        var before = await HeartbeatsAsync(stage.Cancel);
        await stage.ExpectAsync(Heard, async cancel => !before.Intersect(await HeartbeatsAsync(cancel)).Any());
        // Longer than a leader goes on without a renewal.
        await stage.HoldAsync();

        async Task<IEnumerable<string>> HeartbeatsAsync(CancellationToken cancel) =>
            (await api.Resources<V1Lease>().ListAsync(new("kube-node-lease"), cancel)).Items.Select(lease =>
                lease.Metadata.ResourceVersion
            );
    }

    private static async Task<bool> IsBlockedAsync(ApiClient api, string name, CancellationToken cancel)
    {
        try
        {
            await api.Resources<V1ConfigMap>()
                .DryRunCreateAsync(
                    new()
                    {
                        Metadata = new() { Name = name, NamespaceProperty = "default" },
                    },
                    cancel
                );
            return false;
        }
        catch (HttpOperationException refused) when (refused.IsWebhookFailure)
        {
            return true;
        }
    }

    private static V1ValidatingWebhookConfiguration CatchAll(string ns) =>
        ApiYaml.Deserialize<V1ValidatingWebhookConfiguration>(
            $$"""
            metadata: {name: {{ns}}, labels: { {{Sandbox.Label}}: webhook} }
            webhooks:
            - name: dead.drill.ballast.dev
              clientConfig: {service: {namespace: {{ns}}, name: dead} }
              rules: [{apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*/*']}]
              namespaceSelector: {matchExpressions: [{key: {{Sandbox.Label}}, operator: DoesNotExist}]}
              failurePolicy: Fail
              sideEffects: None
              admissionReviewVersions: [v1]
            """
        );
}
