using Ballast.Client;
using Ballast.Drills.Workloads;
using k8s.Models;

namespace Ballast.Drills.Targets;

/// <summary>The dead webhooks that drills register.</summary>
public static class DrillWebhooks
{
    public static Task DeleteAsync(ApiClient api, CancellationToken cancel) =>
        api.Resources<V1ValidatingWebhookConfiguration>().DeleteCollectionAsync(new(LabelSelector: Sandbox.Label), null, cancel);
}
