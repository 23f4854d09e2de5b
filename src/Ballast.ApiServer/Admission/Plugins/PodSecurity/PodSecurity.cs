using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins.PodSecurity;

/// <summary>
/// Holds pods to the Pod Security Standards that their namespace's labels name (KEP-2579). Workloads are never refused, because admission
/// may still change their pods; they get the warnings.
/// </summary>
internal sealed class PodSecurity(
    PodSecurityConfiguration configuration,
    AdmissionObjects objects,
    IAuthorizer authorizer,
    TimeProvider time
) : IValidatingAdmission
{
    private readonly NamespaceLabelCheck _namespaces = new(configuration, objects, time);
    private readonly DebugExemption _debugging = new(objects, authorizer);

    public string Name => "PodSecurity";

    public bool Handles(AdmissionOperation operation) => operation is AdmissionOperation.Create or AdmissionOperation.Update;

    public ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        // Through any subresource: status and finalize can change labels too.
        if (attributes.Definition is { Group: "", Resource: "namespaces" })
            return _namespaces.ValidateAsync(attributes, cancel);
        return PodLocation.PathIn(attributes) is { } path && attributes.Document.Object(path) is { } pod
            ? ValidatePodAsync(attributes, pod, cancel)
            : default;
    }

    private async ValueTask ValidatePodAsync(AdmissionAttributes write, JsonObject pod, CancellationToken cancel)
    {
        var isPod = write.Definition.Resource == "pods";
        if (ExemptionOf(write, pod) is { } exemption)
        {
            Exempt(write, exemption);
            return;
        }
        // A pod that is older than the policy must still be able to lose its finalizers.
        if (isPod && write.Old is not null && PodReferences.Images(pod).SequenceEqual(PodReferences.Images(write.Old)))
            return;

        var policy = await PolicyOfAsync(write, cancel);
        if (Evaluate(write, pod, "audit", policy.Audited) is { } noted)
            Annotate(write, "audit-violations", $"would violate {noted}");
        if (isPod && await _debugging.AppliesAsync(write, pod, policy.Enforced, cancel))
            Exempt(write, "debugging");
        else if (isPod)
        {
            Annotate(write, "enforce-policy", policy.Enforced.ToString());
            if (Evaluate(write, pod, "enforce", policy.Enforced) is { } refusal)
                throw write.Forbid($"violates {refusal}");
            PodSecurityMetrics.Evaluated(write, "allow", "enforce", policy.Enforced);
        }
        if (!(isPod && policy.Warned == policy.Enforced) && Evaluate(write, pod, "warn", policy.Warned) is { } warning)
            write.Request.Warnings.Add($"would violate {warning}");
    }

    private string? ExemptionOf(AdmissionAttributes write, JsonObject pod) =>
        configuration.Exemptions.Namespaces.Contains(write.Request.Namespace) ? "namespace"
        : configuration.Exemptions.Usernames.Contains(write.Request.User.Name) ? "user"
        : configuration.Exemptions.RuntimeClasses.Contains(pod.Text("spec", "runtimeClassName")) ? "runtimeClass"
        : null;

    private async ValueTask<PodSecurityPolicy> PolicyOfAsync(AdmissionAttributes write, CancellationToken cancel)
    {
        var labels = (await objects.NamespaceAsync(write.Request.Namespace, cancel)).Attributes.Labels;
        List<FieldError> errors = [];
        var policy = configuration.Defaults.WithLabels(key => labels.GetValueOrDefault(key), errors);
        if (errors.Count > 0)
        {
            PodSecurityMetrics.Failed(write);
            Annotate(write, "error", $"Failed to parse policy: {string.Join(", ", errors)}");
        }
        return policy;
    }

    /// <summary>The standard and how the pod breaks it; null if it does not.</summary>
    private string? Evaluate(AdmissionAttributes write, JsonObject pod, string mode, Standard standard)
    {
        if (new CheckedPod(pod, standard.AsOf(objects.Version)).Violations() is not { Count: > 0 } violations)
            return null;
        PodSecurityMetrics.Evaluated(write, "deny", mode, standard);
        return $"PodSecurity \"{standard}\": {string.Join(", ", violations)}";
    }

    private static void Exempt(AdmissionAttributes write, string reason)
    {
        PodSecurityMetrics.Exempted(write);
        Annotate(write, "exempt", reason);
    }

    private static void Annotate(AdmissionAttributes write, string key, string value) =>
        write.Request.AuditAnnotations?.Add(PodSecurityPolicy.Prefix + key, value);
}
