using System.Diagnostics;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Admission.Expressions;
using Ballast.ApiServer.Groups.AdmissionRegistration;
using Ballast.ApiServer.Registry;
using Ballast.Cel;

namespace Ballast.ApiServer.Admission.Policies;

/// <summary>
/// Enforces ValidatingAdmissionPolicies (KEP-3488). All are evaluated, so a denied request still gets its warnings and audit.
/// </summary>
internal sealed class ValidatingAdmissionPolicy(BoundPolicies policies, IResourceCatalog catalog) : IValidatingAdmission
{
    private const int MaxAnnotationLength = 10 * 1024;

    private static readonly PolicyMetrics Checks = new(
        "validating",
        "Checks of validating admission policies that did not pass, by the action taken.",
        ["error_type", "enforcement_action"]
    );

    public string Name => "ValidatingAdmissionPolicy";

    public bool Handles(AdmissionOperation operation) => true;

    public async ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (await policies.MatchAsync(attributes, cancel) is not { Length: > 0 } matches)
            return;
        var findings = new Findings(attributes.Request);
        foreach (var match in matches)
        {
            findings.BeginCheck();
            try
            {
                foreach (var parameter in await match.Binding.ParametersAsync(match.Policy, attributes.Request.Namespace, catalog, cancel))
                    await EvaluateAsync(match, await match.BeginEvaluationAsync(parameter, cancel), findings);
            }
            catch (EvaluationException misconfigured)
            {
                findings.Add(match, new(misconfigured.Message, IsError: true), ["Deny"]);
            }
        }
        findings.Conclude();
    }

    private static async Task EvaluateAsync(PolicyMatch match, Evaluation evaluation, Findings findings)
    {
        try
        {
            if (!await evaluation.MatchesAsync(match.Policy.Conditions))
                return;
            foreach (var (index, validation) in match.Policy.Validations.Index())
                if (await validation.CheckAsync(evaluation) is { } violation)
                    findings.Add(match, violation with { Index = index }, match.Binding.Actions);
            evaluation.RenewBudget();
            foreach (var (key, expression) in match.Policy.AuditAnnotations)
                await AnnotateAsync(key, expression);
        }
        catch (EvaluationException failure)
        {
            findings.Add(match, new(failure.Message, IsError: true), match.Binding.Actions);
        }

        // One that fails does not cost the others.
        async Task AnnotateAsync(string key, AdmissionExpression expression)
        {
            try
            {
                if (await evaluation.EvaluateAsync(expression) is { Kind: CelKind.String } value && value.AsString.Trim() is [_, ..] text)
                    findings.Annotate($"{match.Policy.Name}/{key}", string.Concat(text.EnumerateRunes().Take(MaxAnnotationLength)));
            }
            catch (EvaluationException failure)
            {
                findings.Add(match, new(failure.Message, IsError: true), match.Binding.Actions);
            }
        }
    }

    /// <summary>The combined results of all policies for one request.</summary>
    private sealed class Findings(ResourceRequest request)
    {
        private readonly List<(string Key, string Value)> _annotations = [];
        private readonly JsonArray _audited = [];
        private StatusException? _denial;
        private long _started;

        public void BeginCheck() => _started = Stopwatch.GetTimestamp();

        public void Annotate(string key, string value) => _annotations.Add((key, value));

        public void Add(PolicyMatch match, Violation violation, string[] actions)
        {
            var policy = match.Policy.Name;
            var binding = match.Binding.Name;
            foreach (var action in violation.IsError && match.FailsOpen ? ["Allow"] : actions)
            {
                Checks.Record(match, _started, violation.IsError ? "invalid_error" : "no_error", action.ToLowerInvariant());
                if (action == "Deny")
                    _denial ??= match.Deny(violation.Message, violation.Reason);
                else if (action == "Warn")
                    request.Warnings.Add(
                        $"Validation failed for ValidatingAdmissionPolicy '{policy}' with binding '{binding}': {violation.Message}"
                    );
                else if (action == "Audit")
                    _audited.Add(AuditRecord(match, violation));
            }
        }

        /// <exception cref="StatusException">The first denial.</exception>
        public void Conclude()
        {
            foreach (var values in _annotations.Distinct().GroupBy(a => a.Key, a => a.Value))
                request.AuditAnnotations?.Add(values.Key, string.Join(", ", values));
            if (_audited.Count > 0)
                request.AuditAnnotations?.Add(
                    "validation.policy.admission.k8s.io/validation_failure",
                    System.Text.Encoding.UTF8.GetString(Documents.Encode(_audited))
                );
            if (_denial is not null)
                throw _denial;
        }

        private static JsonNode AuditRecord(PolicyMatch match, Violation violation) =>
            new JsonObject
            {
                ["message"] = violation.Message,
                ["policy"] = match.Policy.Name,
                ["binding"] = match.Binding.Name,
                ["expressionIndex"] = violation.Index,
                ["validationActions"] = new JsonArray([.. match.Binding.Actions]),
            };
    }
}
