using Ballast.ApiServer.Admission.Expressions;
using Ballast.ApiServer.Admission.Matching;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Webhooks;

/// <summary>
/// Calls validating webhooks in parallel. If several reject the request, the client gets the first rejection in webhook order.
/// </summary>
internal sealed class ValidatingAdmissionWebhook(
    ConfiguredWebhooks configurations,
    WebhookCaller caller,
    IResourceCatalog catalog,
    IAuthorizer authorizer
) : IValidatingAdmission
{
    public string Name => "ValidatingAdmissionWebhook";

    public bool Handles(AdmissionOperation operation) => true;

    public async ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (await configurations.ForAsync(attributes, cancel) is not { Count: > 0 } all)
            return;
        var request = new AdmissionRequest(attributes, catalog);
        var inputs = new ExpressionInputs(authorizer);
        var matches = new List<(Webhook, VersionedRequest)>();
        foreach (var webhook in all.SelectMany(webhooks => webhooks))
            if (await webhook.MatchAsync(request, inputs, cancel) is { } versioned)
                matches.Add((webhook, versioned));
        if (matches.Count > 0)
            await InvokeAsync(matches, attributes.Request, cancel);
    }

    private async Task InvokeAsync(
        List<(Webhook Webhook, VersionedRequest Request)> matches,
        ResourceRequest request,
        CancellationToken cancel
    )
    {
        var verdicts = await ExternalWaits.WaitAsync(
            request,
            Task.WhenAll(matches.Select(m => caller.CallAsync(m.Webhook, m.Request, cancel))),
            cancel
        );
        foreach (var (index, verdict) in verdicts.Index())
            verdict.Report(request, $"round_0_index_{index}");
        if (verdicts.FirstOrDefault(v => v.Rejection is not null)?.Rejection is { } rejection)
            throw rejection;
    }
}
