using Ballast.ApiMachinery.Yaml;
using Ballast.ApiServer.Admission.Expressions;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Authorization.Reviews;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Tests.Authorization;

/// <summary>What reviews and expressions ask of an authorizer, and what they make of its failure.</summary>
public sealed class AskedSelectorTests : IAuthorizer
{
    private AuthorizationAttributes _asked = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("field", "{key: a, operator: NotIn, values: [b]}", "a!=b", false)]
    [InlineData("field", "{key: a, operator: In, values: ['b,c=d']}", @"a=b\,c\=d", false)]
    [InlineData("field", "{key: 'a=b,c', operator: In, values: [d]}", "", true)]
    [InlineData("field", "{key: a, operator: In, values: [b, c]}", "", true)]
    [InlineData("label", "{key: a, operator: In, values: [b, c]}, {key: d, operator: New}", "a in (b,c)", true)]
    public async Task A_review_passes_on_its_requirements(string kind, string requirements, string selector, bool ignoresSome)
    {
        var review = YamlBody.Parse($"spec: {{resourceAttributes: {{{kind}Selector: {{requirements: [{requirements}]}}}}}}").Value!;

        var answer = await new SelfSubjectAccessReview(this).CreateAsync(new(UserInfo.Anonymous, "", ""), review.AsObject(), Cancel);

        Assert.Equal((selector, "*"), (kind == "field" ? _asked.FieldSelector : _asked.LabelSelector, _asked.Version));
        Assert.Matches(ignoresSome ? "^down; .*ignored" : "^down$", answer.Text("status", "evaluationError"));
    }

    [Fact]
    public void An_expression_passes_on_its_label_selector_and_sees_the_failure()
    {
        var decision = new ExpressionAuthorizer(this, UserInfo.Anonymous, Cancel).Authorize(new() { LabelSelector = "a=b" });

        Assert.Equal(("a=b", false, "down"), (_asked.LabelSelector, decision.IsAllowed, decision.Error));
    }

    ValueTask<(AuthorizationDecision Decision, string Reason)> IAuthorizer.AuthorizeAsync(
        AuthorizationAttributes attributes,
        CancellationToken cancel
    )
    {
        _asked = attributes;
        return new((AuthorizationDecision.Failed, "down"));
    }
}
