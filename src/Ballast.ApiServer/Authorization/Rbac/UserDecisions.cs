using System.Collections.Concurrent;

namespace Ballast.ApiServer.Authorization.Rbac;

/// <summary>
/// What one snapshot has decided for one user. It must not refer to that snapshot: a weak table keeps a value for as long as its key lives,
/// and with it the table's owner. Some users live as long as the process.
/// </summary>
internal sealed class UserDecisions
{
    private const int MaxRemembered = 4096;

    private readonly ConcurrentDictionary<Question, Answer> _remembered = [];
    private readonly ConcurrentDictionary<string, Grant[]> _byNamespace = [];

    public (AuthorizationDecision, string) Decide(RbacSnapshot snapshot, AuthorizationAttributes request)
    {
        var question = new Question(
            request.IsResourceRequest,
            request.Verb,
            request.IsResourceRequest ? request.Group : request.Path,
            request.Resource,
            request.Subresource,
            request.Namespace
        );
        if (!_remembered.TryGetValue(question, out var answer))
        {
            answer = Answer.Of(GrantsFor(snapshot, request), request);
            if (_remembered.Count >= MaxRemembered)
                _remembered.Clear();
            _remembered[question] = answer;
        }
        return answer.DependsOnName ? Answer.ForName(GrantsFor(snapshot, request), request) : answer.Outcome;
    }

    private Grant[] GrantsFor(RbacSnapshot snapshot, AuthorizationAttributes request)
    {
        if (_byNamespace.TryGetValue(request.Namespace, out var grants))
            return grants;
        if (_byNamespace.Count >= MaxRemembered)
            _byNamespace.Clear();
        return _byNamespace[request.Namespace] = [.. snapshot.GrantsFor(request.User, request.Namespace)];
    }

    /// <summary>A request without its object name, which most rules ignore.</summary>
    private readonly record struct Question(
        bool IsResource,
        string Verb,
        string GroupOrPath,
        string Resource,
        string Subresource,
        string Namespace
    );

    private sealed record Answer((AuthorizationDecision, string) Outcome, bool DependsOnName)
    {
        public static Answer Of(Grant[] grants, AuthorizationAttributes request)
        {
            var someName = false;
            foreach (var grant in grants)
            {
                foreach (var rule in grant.Rules ?? [])
                {
                    if (!rule.AllowsSomeName(request))
                        continue;
                    if (rule.ResourceNames.Count == 0 || !request.IsResourceRequest)
                        return new(Allow(grant), DependsOnName: false);
                    someName = true;
                }
            }
            return new(Refuse(grants), someName);
        }

        public static (AuthorizationDecision, string) ForName(Grant[] grants, AuthorizationAttributes request)
        {
            foreach (var grant in grants)
            {
                if (grant.Rules?.Any(rule => rule.Allows(request)) == true)
                    return Allow(grant);
            }
            return Refuse(grants);
        }

        private static (AuthorizationDecision, string) Allow(Grant grant) => (AuthorizationDecision.Allow, grant.Reason);

        private static (AuthorizationDecision, string) Refuse(Grant[] grants) =>
            (
                AuthorizationDecision.NoOpinion,
                Grant.Errors(grants) switch
                {
                    [] => "",
                    [var one] => "RBAC: " + one,
                    var many => $"RBAC: [{string.Join(", ", many)}]",
                }
            );
    }
}
