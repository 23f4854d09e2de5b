using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Authorization;
using Ballast.Cel;

namespace Ballast.ApiServer.Admission.Expressions;

/// <summary>
/// Answers the <c>authorizer</c> checks of one request's expressions. An expression cannot wait, so if a decision takes I/O, the evaluation
/// is abandoned with a <see cref="DecisionPendingException"/> and repeated when the decision is there.
/// </summary>
internal sealed record ExpressionAuthorizer(IAuthorizer Authorizer, UserInfo User, CancellationToken Cancel) : ICelAuthorizer
{
    private readonly Dictionary<(string ServiceAccount, CelAccess Access), Task<CelDecision>> _decisions = [];

    private string ServiceAccount { get; init; } = "";

    public CelDecision Authorize(CelAccess access)
    {
        if (!_decisions.TryGetValue((ServiceAccount, access), out var decision))
            _decisions[(ServiceAccount, access)] = decision = DecideAsync(access);
        return decision.IsCompletedSuccessfully ? decision.Result : throw new DecisionPendingException(decision);
    }

    public ICelAuthorizer ForServiceAccount(string @namespace, string name) =>
        this with
        {
            ServiceAccount = $"{@namespace}/{name}",
            User = new($"system:serviceaccount:{@namespace}:{name}", ["system:serviceaccounts", $"system:serviceaccounts:{@namespace}"]),
        };

    private async Task<CelDecision> DecideAsync(CelAccess access)
    {
        var attributes = new AuthorizationAttributes(User, access.Verb)
        {
            IsResourceRequest = access.Path is null,
            Path = access.Path ?? "",
            Group = access.Group,
            Version = "*",
            Resource = access.Resource,
            Subresource = access.Subresource,
            Namespace = access.Namespace,
            Name = access.Name,
            FieldSelector = access.FieldSelector ?? "",
            LabelSelector = access.LabelSelector ?? "",
        };
        var (decision, reason) = await Authorizer.AuthorizeAsync(attributes, Cancel);
        return decision is AuthorizationDecision.Failed or AuthorizationDecision.FailedClosed
            ? new(false, "", reason)
            : new(decision == AuthorizationDecision.Allow, reason);
    }
}

internal sealed class DecisionPendingException(Task decision) : Exception
{
    public Task Decision => decision;
}
