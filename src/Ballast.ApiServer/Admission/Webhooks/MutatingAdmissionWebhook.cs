using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Patches;
using Ballast.ApiServer.Admission.Expressions;
using Ballast.ApiServer.Admission.Matching;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Webhooks;

/// <summary>Calls mutating webhooks one after the other. Each is matched against the object as the one before left it.</summary>
internal sealed class MutatingAdmissionWebhook(
    ConfiguredWebhooks configurations,
    WebhookCaller caller,
    IResourceCatalog catalog,
    IAuthorizer authorizer
) : IMutatingAdmission
{
    public string Name => "MutatingAdmissionWebhook";

    public bool Handles(AdmissionOperation operation) => true;

    public async ValueTask AdmitAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (await configurations.ForAsync(attributes, cancel) is not { Count: > 0 } all)
            return;
        var request = new AdmissionRequest(attributes, catalog);
        var inputs = new ExpressionInputs(authorizer);
        foreach (var (index, webhook) in all.SelectMany(webhooks => webhooks).Index())
        {
            if (await webhook.MatchAsync(request, inputs, cancel) is not { } versioned)
                continue;
            var reinvocation = attributes.Reinvocation ??= new();
            var id = $"{Name}/{webhook.Configuration.Name}/{webhook.Name}";
            if (!reinvocation.ShouldInvoke(id, attributes.Document))
                continue;
            await InvokeAsync(webhook, versioned, $"round_{(reinvocation.IsSecondRound ? 1 : 0)}_index_{index}", cancel);
            if (webhook.WantsReinvocation)
                reinvocation.InvokeAgainIfChanged(id, attributes.Document);
        }
    }

    private async Task InvokeAsync(Webhook webhook, VersionedRequest versioned, string call, CancellationToken cancel)
    {
        var request = versioned.Attributes.Request;
        var verdict = await ExternalWaits.WaitAsync(request, caller.CallAsync(webhook, versioned, cancel), cancel);
        verdict.Report(request, call);
        var isMutated = verdict.Patch is { } patch && await versioned.ReplaceAsync(Patched(webhook, versioned.Object, patch), cancel);
        if (request.AuditAnnotations is { } audit)
        {
            audit.Add($"mutation.webhook.admission.k8s.io/{call}", AuditRecord(webhook, new() { ["mutated"] = isMutated }));
            if (verdict.Patch?.DeepClone() is { } applied)
                audit.Add(
                    $"patch.webhook.admission.k8s.io/{call}",
                    AuditRecord(webhook, new() { ["patch"] = applied, ["patchType"] = "JSONPatch" }),
                    AuditLevel.Request
                );
        }
        if (verdict.Rejection is { } rejection)
            throw rejection;
    }

    private static string AuditRecord(Webhook webhook, JsonObject fields)
    {
        fields.Insert(0, "configuration", webhook.Configuration.Name);
        fields.Insert(1, "webhook", webhook.Name);
        return System.Text.Encoding.UTF8.GetString(Documents.Encode(fields));
    }

    private static JsonObject Patched(Webhook webhook, JsonObject? document, JsonArray patch)
    {
        if (document is null)
            throw StatusException.Internal(
                $"admission webhook \"{webhook.Name}\" attempted to modify the object, which is not supported for this operation"
            );
        try
        {
            return JsonPatch.Apply(document.DeepClone().AsObject(), patch);
        }
        catch (StatusException)
        {
            // The patch is not the client's, so neither is the error.
            throw StatusException.Internal($"admission webhook \"{webhook.Name}\" returned a patch that does not apply to the object");
        }
    }
}
