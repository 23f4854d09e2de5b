namespace Ballast.ApiServer.Authorization.Rbac;

/// <summary>What a binding gives one of its subjects.</summary>
/// <param name="rules">Null if the role does not exist.</param>
internal sealed class Grant(RoleBinding binding, RbacSubject subject, IReadOnlyList<PolicyRule>? rules)
{
    public IReadOnlyList<PolicyRule>? Rules => rules;

    /// <summary>Which binding, of which role, to whom; for audit.</summary>
    public string Reason => field ??= $"RBAC: allowed by {binding.Describe(subject)}";

    private string MissingRole => field ??= binding.MissingRole;

    /// <summary>Names the roles that do not exist.</summary>
    public static string[] Errors(IEnumerable<Grant> grants) =>
        [.. grants.Where(g => g.Rules is null).Select(g => g.MissingRole).Distinct()];
}
