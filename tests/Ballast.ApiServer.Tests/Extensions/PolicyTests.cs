using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Tests.Extensions;

public sealed class PolicyTests(ExtensionFixture fixture) : ExtensionTest(fixture)
{
    private const string DryRun = Deployments + "?dryRun=All";

    [Fact]
    public async Task A_policy_denies_with_its_variables_parameter_and_message()
    {
        await PolicyAsync(
            "validating",
            """
            paramKind: {apiVersion: v1, kind: ConfigMap}
            variables:
            - {name: replicas, expression: object.spec.replicas}
            - {name: enough, expression: variables.replicas >= int(params.data.min)}
            - {name: unused, expression: object.missing}
            validations:
            - expression: variables.enough
              messageExpression: "'%s needs %s'.format([namespaceObject.metadata.name, params.data.min])"
              reason: Forbidden
            """,
            "paramRef: {name: limits, parameterNotFoundAction: Deny}"
        );
        (await PostAsync(DryRun, Deployment)).Refused(422, "failed to configure binding: no params found");

        await CreateAsync(ConfigMaps, "{metadata: {name: limits}, data: {min: '2'}}");
        await GetAsync(ConfigMaps);

        (await PostAsync(DryRun, Deployment)).Refused(
            403,
            Expand("deployments.apps \"web\" is forbidden: ValidatingAdmissionPolicy '$NS' with binding '$NS' denied request: $NS needs 2")
        );
        await CreateAsync(DryRun, Merged(Deployment, "spec: {replicas: 2}").ToJsonString());
        Assert.Contains(
            Expand(
                """validating_admission_policy_check_duration_seconds_count{policy="$NS",policy_binding="$NS",error_type="no_error",enforcement_action="deny"} 1"""
            ),
            await ExportedMetrics.ReadAsync()
        );
    }

    [Theory]
    [InlineData("validations: [{expression: 1 > 2}]", "failed expression: 1 > 2")]
    [InlineData("validations: [{expression: namespaceObject == null, messageExpression: namespaceObject.metadata.name}]", "request: test-")]
    [InlineData("validations: [{expression: object.nope > 2}]", "expression 'object.nope > 2' resulted in error: no such key: nope")]
    [InlineData("{failurePolicy: Ignore, validations: [{expression: object.nope > 2}]}", null)]
    [InlineData(
        "{failurePolicy: Ignore, validations: [{expression: 1 > 2, message: plain, messageExpression: string(object.nope)}]}",
        "plain"
    )]
    [InlineData("{matchConditions: [{name: a, expression: '!request.dryRun'}], validations: [{expression: 1 > 2}]}", null)]
    [InlineData(
        "validations: [{expression: \"authorizer.serviceAccount('a', 'b').group('').resource('pods').check('get').allowed()\"}]",
        "failed"
    )]
    [InlineData("validations: [{expression: 'lists.range(2000).all(a, lists.range(2000).size() > 0)'}]", "cost limit exceeded")]
    public async Task Expressions_that_are_false_or_fail(string spec, string? refusal)
    {
        await PolicyAsync("validating", spec);
        var reply = await PostAsync(DryRun, Deployment);
        if (refusal is null)
            reply.Succeeded();
        else
            reply.Refused(422, refusal);
    }

    [Fact]
    public async Task A_binding_can_warn_once_for_each_selected_parameter_and_exclude_names()
    {
        foreach (var (name, label) in ((string, string)[])[("a", "limit"), ("b", "other"), ("c", "limit")])
            await CreateAsync(ConfigMaps, $"metadata: {{name: {name}, labels: {{role: {label}}}}}");
        await PolicyAsync(
            "validating",
            "{paramKind: {apiVersion: v1, kind: ConfigMap}, validations: [{expression: 1 > 2, messageExpression: string(params.metadata.name)}]}",
            """
            validationActions: [Warn]
            paramRef: {selector: {matchLabels: {role: limit}}, parameterNotFoundAction: Allow}
            matchResources:
              excludeResourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: ['*'], resources: ['*'], resourceNames: [free]}]
            """
        );

        var prefix = Expand("Validation failed for ValidatingAdmissionPolicy '$NS' with binding '$NS': ");
        Assert.Equal([prefix + "a", prefix + "c"], (await PostAsync(DryRun, Deployment)).Warnings);
        Assert.Empty((await PostAsync(DryRun, Merged(Deployment, "metadata: {name: free}").ToJsonString())).Warnings);
    }

    [Fact]
    public async Task An_annotation_is_trimmed_and_outlives_one_that_fails()
    {
        await PolicyAsync(
            "validating",
            """
            failurePolicy: Ignore
            auditAnnotations: [{key: a, valueExpression: string(object.nope)}, {key: b, valueExpression: "' b '"}]
            """
        );

        Assert.Equal("b", (await AuditOfAsync(Deployments, Deployment)).Text($"{Namespace}/b"));
    }

    /// <remarks>A check costs 350,000.</remarks>
    [Theory]
    [InlineData(7, 28, 201)]
    [InlineData(8, 1, 422)]
    [InlineData(1, 29, 422)]
    public async Task Conditions_and_validations_have_a_budget_each(int conditions, int validations, int code)
    {
        await PolicyAsync("validating", $"{{matchConditions: [{Checks(conditions)}], validations: [{Checks(validations)}]}}");

        Assert.Equal(code, (await PostAsync(DryRun, Deployment)).Code);

        static string Checks(int count) =>
            string.Join(
                ',',
                Enumerable.Range(0, count).Select(i => $"{{name: c{i}, expression: \"authorizer.path('/').check('get').allowed()\"}}")
            );
    }

    [Fact]
    public async Task A_policy_guards_the_configurations_of_webhooks_but_not_itself()
    {
        await PolicyAsync(
            "validating",
            """
            matchConstraints:
              resourceRules: [{apiGroups: ['*'], apiVersions: [v1], operations: ['*'], resources: ['*'], resourceNames: [$NS]}]
            validations: [{expression: 1 > 2}]
            """
        );

        (await PostAsync(Admission + "mutatingwebhookconfigurations", "metadata: {name: $NS}")).Refused(422, "1 > 2");
        (await SendAsync("DELETE", Admission + "validatingadmissionpolicies/$NS")).Succeeded();
    }

    [Fact]
    public async Task Violations_and_annotations_are_audited()
    {
        await PolicyAsync(
            "validating",
            "{validations: [{expression: 1 > 2}], auditAnnotations: [{key: name, valueExpression: request.name}]}",
            "validationActions: [Audit]"
        );

        var audit = await AuditOfAsync(Deployments, Deployment);

        Assert.Equal("web", audit.Text($"{Namespace}/name"));
        AssertJson(
            "[{message: 'failed expression: 1 > 2', policy: $NS, binding: $NS, expressionIndex: 0, validationActions: [Audit]}]",
            JsonNode.Parse(audit.Text("validation.policy.admission.k8s.io/validation_failure"))
        );
    }

    [Fact]
    public async Task Mutations_merge_and_patch_in_order_and_are_defaulted()
    {
        await PolicyAsync(
            "mutating",
            """
            variables: [{name: count, expression: size(object.spec.template.spec.containers)}]
            mutations:
            - patchType: ApplyConfiguration
              applyConfiguration:
                expression: >
                  Object{spec: Object.spec{replicas: 1337, template: Object.spec.template{spec: Object.spec.template.spec{
                    containers: [Object.spec.template.spec.containers{name: 'mesh', image: 'mesh'}]}}}}
            - patchType: JSONPatch
              jsonPatch:
                expression: >
                  [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}},
                  JSONPatch{op: 'add', path: '/metadata/annotations/' + jsonpatch.escapeKey('a.io/n'), value: string(variables.count)}]
            - patchType: JSONPatch
              jsonPatch:
                expression: "[JSONPatch{op: 'remove', path: '/spec/replicas'}, JSONPatch{op: 'test', path: '/kind', value: 'Pod'}]"
            """
        );

        var created = await CreateAsync(Deployments, Deployment);

        Assert.Equal((1337, "2"), (created.Long("spec", "replicas"), created.Text("metadata", "annotations", "a.io/n")));
        Assert.Equal(
            ["web Always", "mesh Always"],
            created.Objects("spec", "template", "spec", "containers").Select(c => $"{c["name"]} {c["imagePullPolicy"]}")
        );
    }

    [Theory]
    [InlineData("Never", true, 2)]
    [InlineData("IfNeeded", true, 3)]
    [InlineData("IfNeeded", false, 2)]
    public async Task A_mutation_runs_again_if_it_asks_to_and_the_object_has_changed_since(string policy, bool isChanged, int replicas)
    {
        // Webhooks run after policies. The policy counts its runs in the replicas, which start at 1.
        Serve("later", isChanged ? Patch("[{op: add, path: /spec/minReadySeconds, value: 9}]") : Allowed);
        await WebhooksAsync("mutating", Hook("later", "deployments"));
        await PolicyAsync(
            "mutating",
            $$"""
            reinvocationPolicy: {{policy}}
            mutations:
            - patchType: JSONPatch
              jsonPatch:
                expression: "[JSONPatch{op: 'add', path: '/spec/replicas', value: object.spec.replicas + 1}]"
            """
        );

        Assert.Equal(replicas, (await CreateAsync(DryRun, Deployment)).Long("spec", "replicas"));
    }

    [Fact]
    public async Task A_mutation_is_applied_once_for_each_parameter_that_its_conditions_accept()
    {
        await PolicyAsync(
            "mutating",
            """
            paramKind: {apiVersion: v1, kind: ConfigMap}
            matchConditions: [{name: wanted, expression: "params.metadata.name != 'unwanted'"}]
            mutations:
            - patchType: JSONPatch
              jsonPatch: {expression: "[JSONPatch{op: 'add', path: '/spec/replicas', value: object.spec.replicas + int(params.data.more)}]"}
            """,
            "paramRef: {selector: {matchLabels: {role: scale}}, parameterNotFoundAction: Deny}"
        );
        (await PostAsync(DryRun, Deployment)).Refused(422, "no params found");

        await CreateAsync(ConfigMaps, "{metadata: {name: a, labels: {role: scale}}, data: {more: '10'}}");
        await CreateAsync(ConfigMaps, "{metadata: {name: b, labels: {role: scale}}, data: {more: '100'}}");
        await CreateAsync(ConfigMaps, "{metadata: {name: unwanted, labels: {role: scale}}, data: {more: '1000'}}");
        await CreateAsync(ConfigMaps, "{metadata: {name: unselected}, data: {more: '10000'}}");
        await GetAsync(ConfigMaps);

        Assert.Equal(111, (await CreateAsync(DryRun, Deployment)).Long("spec", "replicas"));
    }

    [Theory]
    [InlineData("selector: {'matchLabels': {'a': 'b'}}", "may not mutate atomic arrays, maps or structs: .spec.selector")]
    [InlineData("replcas: 1", ".spec.replcas: field not declared in schema")]
    [InlineData("replicas: lists.range(10000).map(i, object)", "the patch is too large")]
    public async Task A_configuration_that_does_not_fit_denies_the_request(string fields, string refusal)
    {
        await PolicyAsync(
            "mutating",
            $$"""mutations: [{patchType: ApplyConfiguration, applyConfiguration: {expression: "Object{spec: Object.spec{ {{fields}} } }"} }]"""
        );
        (await PostAsync(DryRun, Deployment)).Refused(422, refusal);
    }

    [Theory]
    [InlineData(
        "validating",
        "validations: [{expression: '1 +'}]",
        "spec.validations[0].expression: Invalid value: \"1 +\": compilation failed"
    )]
    [InlineData("validating", "validations: [{expression: '1'}]", "must evaluate to bool but got int")]
    [InlineData("validating", "validations: [{expression: params.a > 1}]", "undeclared reference to 'params'")]
    [InlineData("validating", "variables: [{name: a, expression: variables.a}]", "undefined field 'a'")]
    [InlineData("validating", "auditAnnotations: [{key: a, valueExpression: '1'}]", "spec.auditAnnotations[0].valueExpression")]
    [InlineData("mutating", "mutations: [{patchType: JSONPatch, jsonPatch: {expression: 'Object{}'}}]", "must evaluate to list(JSONPatch)")]
    public async Task A_wrong_expression_is_refused_when_it_is_written(string kind, string spec, string message) =>
        (await PostAsync($"{Admission}{kind}admissionpolicies", Policy("wrong", spec))).Refused(422, message);

    [Fact]
    public async Task Using_up_the_budget_for_patterns_is_no_way_around_a_mutation_that_fails_open()
    {
        await PolicyAsync(
            "mutating",
            """
            failurePolicy: Ignore
            mutations:
            - patchType: JSONPatch
              jsonPatch: {expression: "object.metadata.annotations.text.matches('a{900}b') ? [] : [JSONPatch{op: 'remove', path: '/metadata/annotations'}]"}
            """
        );
        var deployment = Merged(Deployment, $"metadata: {{name: long, annotations: {{text: {new string('a', 200_000)}}}}}");
        (await PostAsync(DryRun, deployment.ToJsonString())).Refused(413, "regular expressions");
    }

    [Fact]
    public async Task Parameters_are_no_way_to_read_secrets()
    {
        var author = await UserAsync("author", "admissionregistration.k8s.io");
        var policy = Policy("$NS", "{paramKind: {apiVersion: v1, kind: Secret}, validations: [{expression: 1 > 2}]}");

        (await PostAsync(Admission + "validatingadmissionpolicies", policy, author)).Refused(403, "must have \"get\" permission");
        await CreateAsync(Admission + "validatingadmissionpolicies", policy);
        (
            await PostAsync(
                Admission + "validatingadmissionpolicybindings",
                Binding("$NS", "paramRef: {name: key, parameterNotFoundAction: Deny}"),
                author
            )
        ).Refused(403, "must have \"get\" permission");
    }

    // Each kind drops the field that only the other has.
    private string Policy(string name, string spec) =>
        Named(
            name,
            Merged(
                """
                reinvocationPolicy: Never
                matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]}
                """,
                spec
            )
        );

    private string Binding(string name, string spec) =>
        Named(
            name,
            Merged(
                $$"""
                policyName: {{name}}
                validationActions: [Deny]
                matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $NS} } }
                """,
                spec
            )
        );

    private static string Named(string name, JsonObject spec) => $"{{metadata: {{name: {name}}}, spec: {spec.ToJsonString()}}}";

    /// <summary>A policy for new Deployments in the test's namespace. It is in force once one that was created after it is.</summary>
    private async Task PolicyAsync(string kind, string spec, string binding = "{}")
    {
        var marker = $"m{Guid.NewGuid():N}";
        await CreateAsync($"{Admission}{kind}admissionpolicies", Policy("$NS", spec));
        await CreateAsync($"{Admission}{kind}admissionpolicybindings", Binding("$NS", binding));
        await CreateAsync(
            $"{Admission}{kind}admissionpolicies",
            Policy(
                marker,
                $$"""
                paramKind: {apiVersion: v1, kind: Unknown}
                matchConstraints: {resourceRules: {{Rules("podtemplates")}}, {{SelectorOf(marker)}} }
                validations: [{expression: 'true'}]
                mutations: [{patchType: JSONPatch, jsonPatch: {expression: '[]'} }]
                """
            )
        );
        await CreateAsync($"{Admission}{kind}admissionpolicybindings", Binding(marker, "matchResources: null"));
        await InForceAsync(marker);
    }
}
