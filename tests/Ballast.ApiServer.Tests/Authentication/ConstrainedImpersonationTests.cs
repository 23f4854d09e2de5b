using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Authorization;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Tests.Authentication;

public sealed class ConstrainedImpersonationTests : IAuthorizer
{
    private static readonly UserInfo Agent = UserInfo.Authenticated("system:serviceaccount:a:agent") with
    {
        Extra = new Dictionary<string, IReadOnlyList<string>> { ["authentication.kubernetes.io/node-name"] = ["own"] },
    };

    private Func<AuthorizationAttributes, bool> _allows = _ => false;

    [Theory]
    [InlineData("user-info", "users", "User=jane", "system:authenticated")]
    [InlineData("user-info", "users groups uids", "User=jane Group=dev Uid=1", "dev")]
    [InlineData("user-info", "users userextras", "User=jane Extra-a.io%2fb=c", "system:authenticated")]
    [InlineData("serviceaccount", "serviceaccounts", "User=system:serviceaccount:a:b", "system:serviceaccounts:a")]
    [InlineData("associated-node", "nodes", "User=system:node:own", "system:nodes")]
    [InlineData("arbitrary-node", "nodes", "User=system:node:other", "system:nodes")]
    public async Task A_mode_takes_the_identity_and_the_request(string mode, string resources, string headers, string group)
    {
        string[] needed =
        [
            $"impersonate-on:{mode}:list pods.",
            .. resources.Split(' ').Select(resource => $"impersonate:{mode} {resource}.authentication.k8s.io"),
        ];
        Grant(needed);

        var user = await ResolveAsync(headers);

        Assert.Equal($"impersonate:{mode}", user.ImpersonationConstraint);
        Assert.Contains(group, user.Groups);
        await Assert.ThrowsAsync<StatusException>(() => ResolveAsync(headers, isOn: false));
        foreach (var missing in needed)
        {
            Grant(needed.Except([missing]));
            await Assert.ThrowsAsync<StatusException>(() => ResolveAsync(headers));
        }

        void Grant(IEnumerable<string> all) => _allows = asked => all.Contains($"{asked.Verb} {asked.Resource}.{asked.Group}");
    }

    [Theory]
    [InlineData("user-info", "User=jane Group=system:masters")]
    [InlineData("user-info", "User=jane Extra-scopes=all")]
    [InlineData("user-info", "User=system:node:own")]
    [InlineData("user-info", "User=system:serviceaccount:a:b")]
    [InlineData("serviceaccount", "User=system:serviceaccount:a:b Group=dev")]
    [InlineData("serviceaccount", "User=system:serviceaccount:a:")]
    [InlineData("associated-node", "User=system:node:other")]
    [InlineData("arbitrary-node", "User=system:node:own Uid=1")]
    [InlineData("arbitrary-node", "User=system:node:")]
    public async Task No_permission_of_a_mode_leads_beyond_it(string mode, string headers)
    {
        _allows = asked => asked.Verb.Split(':').Contains(mode);

        Assert.Equal(403, (await Assert.ThrowsAsync<StatusException>(() => ResolveAsync(headers))).Code);
    }

    [Fact]
    public async Task Plain_impersonation_comes_first()
    {
        _allows = _ => true;

        Assert.Equal(["system:authenticated"], (await ResolveAsync("User=system:node:own")).Groups);
    }

    ValueTask<(AuthorizationDecision Decision, string Reason)> IAuthorizer.AuthorizeAsync(
        AuthorizationAttributes attributes,
        CancellationToken cancel
    ) => new((_allows(attributes) ? AuthorizationDecision.Allow : AuthorizationDecision.NoOpinion, ""));

    private async Task<UserInfo> ResolveAsync(string headers, bool isOn = true)
    {
        var http = new DefaultHttpContext();
        foreach (var header in headers.Split(' ').Select(header => header.Split('=')))
            http.Request.Headers[$"Impersonate-{header[0]}"] = header[1];
        var impersonation = new Impersonation(this) { AllowsConstrained = isOn };
        return await impersonation.ResolveAsync(http, Agent, TestContext.Current.CancellationToken, () =>
            new(Agent, "list") { IsResourceRequest = true, Resource = "pods" }
        );
    }
}
