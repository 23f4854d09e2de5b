using System.Net;
using Ballast.ControllerManager.AdmissionPolicies;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.AdmissionPolicies;

public sealed class PolicyStatusTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();

    [Fact]
    public async Task An_expression_that_does_not_fit_the_kind_is_named_in_the_status()
    {
        var status = await CheckAsync(
            Policy(
                "apps",
                "deployments",
                new() { Expression = "object.spec.replicas <= 5", MessageExpression = "'no more than ' + variables.most" },
                new() { Expression = "object.spec.replicaz <= 5" }
            )
        );

        Assert.Equal(
            ["spec.validations[0].messageExpression", "spec.validations[1].expression"],
            status.TypeChecking.ExpressionWarnings.Select(w => w.FieldRef)
        );
        var warning = status.TypeChecking.ExpressionWarnings[1].Warning;
        Assert.StartsWith("apps/v1, Kind=Deployment: ERROR: <input>:1:12: undefined field 'replicaz'\n", warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_is_right_has_no_warnings_and_a_new_generation_is_checked_again()
    {
        var policy = Policy(
            "apps",
            "deployments",
            new V1Validation { Expression = "request.operation == 'DELETE' || object.metadata.name != variables.most" }
        );
        policy.Spec.Variables = [new() { Name = "most", Expression = "object.metadata.labels['most']" }];
        Assert.Empty((await CheckAsync(policy)).TypeChecking.ExpressionWarnings ?? []);

        var validations = new[] { new { expression = "object.none" } };
        await _cluster
            .Client.Resources<V1ValidatingAdmissionPolicy>()
            .MergePatchAsync(null, "policy", new { spec = new { validations } }, Cluster.Cancel);

        Assert.Single((await StatusAsync(2)).TypeChecking.ExpressionWarnings);
    }

    [Fact]
    public async Task Custom_resources_have_the_types_that_the_api_publishes()
    {
        _cluster.Server.Serve(new("example.com", "v1", "shirts"), "Shirt", isNamespaced: true);
        const string Published = """
            {"components":{"schemas":{"com.example.v1.Shirt":{
              "type":"object",
              "properties":{"spec":{"type":"object","properties":{"size":{"type":"integer"},
                "more":{"type":"object","additionalProperties":true}}}},
              "x-kubernetes-group-version-kind":[{"group":"example.com","version":"v1","kind":"Shirt"}]}}}}
            """;
        _cluster.Server.Intercept = (request, _) =>
            Task.FromResult(
                request.RequestUri!.AbsolutePath == "/openapi/v3/apis/example.com/v1"
                    ? new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent(Published) }
                    : null
            );

        var status = await CheckAsync(
            Policy(
                "example.com",
                "shirts",
                new() { Expression = "object.spec.size > 3" },
                new() { Expression = "object.spec.size == 'XL'" }
            )
        );

        Assert.Equal("spec.validations[1].expression", Assert.Single(status.TypeChecking.ExpressionWarnings).FieldRef);
    }

    [Fact]
    public async Task What_a_wildcard_stands_for_is_not_checked()
    {
        var status = await CheckAsync(Policy("*", "deployments", new V1Validation { Expression = "object.none" }));

        Assert.Empty(status.TypeChecking.ExpressionWarnings ?? []);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private static V1ValidatingAdmissionPolicy Policy(string group, string resource, params V1Validation[] validations) =>
        new()
        {
            Metadata = new() { Name = "policy" },
            Spec = new()
            {
                MatchConstraints = new()
                {
                    ResourceRules =
                    [
                        new()
                        {
                            ApiGroups = [group],
                            ApiVersions = ["v1"],
                            Resources = [resource],
                            Operations = ["CREATE"],
                        },
                    ],
                },
                Validations = validations,
            },
        };

    private async Task<V1ValidatingAdmissionPolicyStatus> CheckAsync(V1ValidatingAdmissionPolicy policy)
    {
        await _cluster.RunAsync(c => new PolicyStatusController(c));
        await _cluster.Client.Resources<V1ValidatingAdmissionPolicy>().CreateAsync(policy, Cluster.Cancel);
        return await StatusAsync(1);
    }

    private async Task<V1ValidatingAdmissionPolicyStatus> StatusAsync(long generation)
    {
        V1ValidatingAdmissionPolicyStatus? status = null;
        await _cluster.UntilAsync(
            async () =>
                (status = (await _cluster.GetAsync<V1ValidatingAdmissionPolicy>("policy", null)).Status)?.ObservedGeneration == generation,
            $"the check of generation {generation}"
        );
        return status!;
    }
}
