using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.Client.Remediation;
using k8s.Models;

namespace Ballast.Admin.Setup;

/// <summary>
/// Keeps a restored copy away from the volumes and machines of its original. A remediation pause stops fencing. An admission policy stops
/// the rest, since that also binds other schedulers, and controllers that set <c>nodeName</c> themselves.
/// </summary>
public static class Quarantine
{
    private const string Name = "ballast-quarantine";

    /// <summary>Stored: the reason of its pause begins with it.</summary>
    private const string Mark = "restored copy in quarantine";

    public const string Reason =
        $"{Mark}: scheduling, detaching and fencing are paused; resume only if the original is off, or its storage and fencing webhook "
        + "are out of reach";

    private const string Policy = $$"""
        {
          "matchConstraints": {
            "resourceRules": [
              {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods", "pods/binding", "bindings"]},
              {"apiGroups": ["storage.k8s.io"], "apiVersions": ["v1"], "operations": ["DELETE"], "resources": ["volumeattachments"]}
            ]
          },
          "validations": [
            {
              "expression": "request.kind.kind == 'Pod' && (object.spec.?nodeName.orValue('') == '' || {{IsMirror}})",
              "reason": "Forbidden",
              "message": "{{Reason}}: ballast remediation resume"
            }
          ]
        }
        """;

    private const string IsMirror = "object.metadata.?annotations[?'kubernetes.io/config.mirror'].hasValue()";
    private const string Binding = $$"""{"policyName": "{{Name}}", "validationActions": ["Deny"]}""";

    /// <summary>Where its objects are, below etcd's prefix.</summary>
    public static IReadOnlyList<string> Keys { get; } =
    [
        $"validatingadmissionpolicies/{Name}",
        $"validatingadmissionpolicybindings/{Name}",
        $"configmaps/{RemediationLog.Namespace}/{RemediationLog.Name}",
    ];

    public static bool Is(RemediationPause? pause) => pause?.Reason.StartsWith(Mark, StringComparison.Ordinal) == true;

    /// <summary>Whether an error of the API is its admission policy at work.</summary>
    public static bool IsRefusal(string message) => message.Contains($"ValidatingAdmissionPolicy '{Name}'", StringComparison.Ordinal);

    public static async Task BeginAsync(ApiClient api, CancellationToken cancel)
    {
        await RemediationLog.ChangeAsync(api, log => log with { Pause = new(null, Reason) }, cancel);
        var policy = Of(V1ValidatingAdmissionPolicy.KubeKind, Policy);
        var binding = Of(V1ValidatingAdmissionPolicyBinding.KubeKind, Binding);
        await Retry.IdempotentAsync(
            () => api.Resources<V1ValidatingAdmissionPolicy>().ApplyAsync(null, Name, policy, "ballast", dryRun: false, cancel),
            cancel
        );
        await Retry.IdempotentAsync(
            () => api.Resources<V1ValidatingAdmissionPolicyBinding>().ApplyAsync(null, Name, binding, "ballast", dryRun: false, cancel),
            cancel
        );
    }

    /// <summary>Ends any pause. That goes last, so that <c>status</c> shows a quarantine while anything is left of it.</summary>
    public static async Task ResumeAsync(ApiClient api, CancellationToken cancel)
    {
        var policies = api.Resources<V1ValidatingAdmissionPolicy>();
        var bindings = api.Resources<V1ValidatingAdmissionPolicyBinding>();
        if (await bindings.FindAsync(null, Name, cancel) is { } binding)
            await bindings.TryDeleteAsync(null, Name, binding.Uid(), cancel);
        if (await policies.FindAsync(null, Name, cancel) is { } policy)
            await policies.TryDeleteAsync(null, Name, policy.Uid(), cancel);
        await RemediationLog.ChangeAsync(api, log => log.Pause is null ? null : log with { Pause = null }, cancel);
    }

    private static JsonObject Of(string kind, string spec) =>
        new()
        {
            ["apiVersion"] = "admissionregistration.k8s.io/v1",
            ["kind"] = kind,
            ["metadata"] = new JsonObject { ["name"] = Name },
            ["spec"] = JsonNode.Parse(spec),
        };
}
