using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Backends;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Webhooks;

/// <summary>The result of calling a webhook.</summary>
/// <param name="Webhook">The webhook that was called.</param>
/// <param name="Response">Its AdmissionResponse; null if the call failed.</param>
/// <param name="Rejection">Null if the request may go on.</param>
/// <param name="Patch">The JSON patch; null if there is none.</param>
internal sealed record WebhookVerdict(
    Webhook Webhook,
    JsonObject? Response = null,
    StatusException? Rejection = null,
    JsonArray? Patch = null
)
{
    // Warnings become headers, of which clients accept only so much.
    private const int MaxWarningCharacters = 4096;

    public bool HasFailed => Response is null;

    /// <inheritdoc cref="WebhookException.Code"/>
    public int FailureCode { get; init; } = 503;

    /// <exception cref="WebhookException">The response breaks the protocol.</exception>
    public static WebhookVerdict Read(Webhook webhook, JsonObject response)
    {
        if (webhook.ReviewKind.Version == "v1" && FindPatchProblem(webhook, response) is { } problem)
            throw WebhookClient.InvalidResponse(problem);
        return response.Bool("allowed") == true
            ? new(webhook, response, Patch: webhook.IsMutating ? ReadPatch(response.Text("patch")) : null)
            : new(webhook, response, Denial(webhook, response.Object("status")));
    }

    /// <summary>Passes on the warnings and audit annotations.</summary>
    /// <param name="request">The request to attach them to.</param>
    /// <param name="call">Identifies this call in the audit log: <c>round_0_index_2</c>.</param>
    public void Report(ResourceRequest request, string call)
    {
        if (HasFailed && Rejection is null)
            request.AuditAnnotations?.Add(
                $"failed-open.{(Webhook.IsMutating ? "mutation" : "validating")}.webhook.admission.k8s.io/{call}",
                Webhook.Name
            );
        foreach (var (key, value) in Response.Object("auditAnnotations") ?? [])
            if (!NameRules.QualifiedName($"{Webhook.Name}/{key}").Any())
                request.AuditAnnotations?.Add($"{Webhook.Name}/{key}", value?.ToString() ?? "");
        var room = MaxWarningCharacters;
        foreach (var warning in Response.Strings("warnings").Where(w => w.Length > 0).TakeWhile(_ => room > 0))
        {
            request.Warnings.Add(string.Concat(warning.EnumerateRunes().Take(room)));
            room -= warning.Length;
        }
    }

    private static string? FindPatchProblem(Webhook webhook, JsonObject response) =>
        (webhook.IsMutating, HasPatch: response.Text("patch").Length > 0, response.StringAt("patchType")) switch
        {
            _ when response["patch"] is JsonArray or JsonObject => "response.patch must be a string in base64",
            (_, false, null) or (true, true, "JSONPatch") => null,
            (false, true, _) => "validating webhook may not return response.patch",
            (false, false, _) => "validating webhook may not return response.patchType",
            (true, true, null) => "webhook returned response.patch but not response.patchType",
            (true, false, _) => "webhook returned response.patchType but not response.patch",
            (true, true, var type) => $"unsupported patch type \"{type}\"",
        };

    private static JsonArray? ReadPatch(string base64)
    {
        try
        {
            return (base64.Length == 0 ? null : JsonText.Parse(Convert.FromBase64String(base64))) switch
            {
                null or JsonArray { Count: 0 } => null,
                JsonArray patch => patch,
                _ => throw new FormatException("not a list of operations"),
            };
        }
        catch (FormatException failure)
        {
            throw new WebhookException($"received undecodable patch in webhook response: {failure.Message}");
        }
    }

    private static StatusException Denial(Webhook webhook, JsonObject? status)
    {
        var why = status.Text("message") is { Length: > 0 } message ? message : status.Text("reason");
        return StatusException.Denied(
            status.Long("code") is >= 400 and < 600 and var code ? (int)code : 400,
            status.Text("reason"),
            $"admission webhook \"{webhook.Name}\" denied the request{(why.Length > 0 ? $": {why}" : " without explanation")}",
            status.Object("details")
        );
    }
}
