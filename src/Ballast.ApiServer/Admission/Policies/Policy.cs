using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Admission.Matching;
using Ballast.ApiServer.Groups.AdmissionRegistration;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Policies;

/// <summary>A Validating- or MutatingAdmissionPolicy. Its expressions are compiled when a request first needs them.</summary>
internal sealed class Policy(JsonObject document)
{
    public JsonObject Document => document;

    public JsonObject? Spec { get; } = document.Object("spec");

    public string Name { get; } = document.Name;

    public bool FailsOpen => Spec.Text("failurePolicy") == "Ignore";

    public bool WantsReinvocation => Spec.Text("reinvocationPolicy") == "IfNeeded";

    public RequestMatcher Matcher { get; } = RequestMatcher.OfResources(document.Object("spec", "matchConstraints"));

    public GroupVersionKind? ParamKind =>
        Spec.Object("paramKind") is { } kind ? GroupVersion.Parse(kind.ApiVersion).WithKind(kind.Kind) : null;

    public ExpressionCompiler Compiler => field ??= new(Spec);

    public AdmissionExpression[] Conditions =>
        field ??= [.. Spec.Objects("matchConditions").Select(c => Compiler.MatchCondition(c.Text("expression")))];

    public PolicyValidation[] Validations => field ??= [.. Spec.Objects("validations").Select(v => new PolicyValidation(v, Compiler))];

    public (string Key, AdmissionExpression Value)[] AuditAnnotations =>
        field ??= [.. Spec.Objects("auditAnnotations").Select(a => (a.Text("key"), Compiler.AuditValue(a.Text("valueExpression"))))];

    public PolicyMutation[] Mutations => field ??= [.. Spec.Objects("mutations").Select(m => new PolicyMutation(m, Compiler))];
}
