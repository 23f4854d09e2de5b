using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Ballast.ApiServer.Authentication;

namespace Ballast.ApiServer.Authorization.Rbac;

/// <summary>
/// All roles and bindings at one moment, indexed by subject. A change makes another snapshot, which shares all that is unchanged.
/// Immutable except for its cached decisions. Keys are <c>name</c> for the cluster's objects, and <c>ns/name</c> for the others.
/// </summary>
internal sealed class RbacSnapshot
{
    /// <summary>By name, so that every server gives the same reason for a decision.</summary>
    private static readonly ImmutableSortedDictionary<string, Bound> Unbound = ImmutableSortedDictionary.Create<string, Bound>(
        StringComparer.Ordinal
    );

    private readonly ImmutableDictionary<string, IReadOnlyList<PolicyRule>> _roles;
    private readonly ImmutableDictionary<string, RoleBinding> _bindings;
    private readonly ImmutableDictionary<SubjectKey, ImmutableSortedDictionary<string, Bound>> _subjects;

    // Made on demand: it has a finalizer, and a list of objects goes through one snapshot for each.
    private ConditionalWeakTable<UserInfo, UserDecisions>? _decisions;

    private RbacSnapshot(
        ImmutableDictionary<string, IReadOnlyList<PolicyRule>> roles,
        ImmutableDictionary<string, RoleBinding> bindings,
        ImmutableDictionary<SubjectKey, ImmutableSortedDictionary<string, Bound>> subjects
    ) => (_roles, _bindings, _subjects) = (roles, bindings, subjects);

    public static RbacSnapshot Empty => new([], [], []);

    /// <param name="rules">Null removes the role.</param>
    public RbacSnapshot WithRole(string key, IReadOnlyList<PolicyRule>? rules) =>
        new(rules is null ? _roles.Remove(key) : _roles.SetItem(key, rules), _bindings, _subjects);

    /// <param name="binding">Null removes it.</param>
    public RbacSnapshot WithBinding(string key, RoleBinding? binding)
    {
        var subjects = _subjects.ToBuilder();
        foreach (var (subject, _) in SubjectsOf(_bindings.GetValueOrDefault(key)))
        {
            if (subjects[subject].Remove(key) is { IsEmpty: false } others)
                subjects[subject] = others;
            else
                subjects.Remove(subject);
        }
        foreach (var (subject, bound) in SubjectsOf(binding))
            subjects[subject] = subjects.GetValueOrDefault(subject, Unbound).Add(key, bound);
        return new(_roles, binding is null ? _bindings.Remove(key) : _bindings.SetItem(key, binding), subjects.ToImmutable());
    }

    public (AuthorizationDecision Decision, string Reason) Decide(AuthorizationAttributes request) =>
        LazyInitializer.EnsureInitialized(ref _decisions, static () => []).GetValue(request.User, static _ => new()).Decide(this, request);

    /// <summary>
    /// Everything <paramref name="user"/> may do in <paramref name="ns"/> (or in the cluster, if it is empty), and which
    /// roles were not found.
    /// </summary>
    public (IReadOnlyList<PolicyRule> Rules, IReadOnlyList<string> Errors) RulesFor(UserInfo user, string ns)
    {
        var grants = GrantsFor(user, ns).ToArray();
        return ([.. grants.SelectMany(g => g.Rules ?? [])], Grant.Errors(grants));
    }

    /// <summary>Roles are looked up only here, so the change of one does not touch its bindings.</summary>
    public IEnumerable<Grant> GrantsFor(UserInfo user, string ns) =>
        (ns.Length == 0 ? KeysOf(user, "") : KeysOf(user, "").Concat(KeysOf(user, ns)))
            .SelectMany(subject => _subjects.GetValueOrDefault(subject)?.Values ?? [])
            .Select(bound => new Grant(bound.Binding, bound.Subject, _roles.GetValueOrDefault(bound.Binding.RoleKey)));

    private static IEnumerable<SubjectKey> KeysOf(UserInfo user, string ns) =>
        user.Groups.Select(group => new SubjectKey(ns, IsGroup: true, group)).Prepend(new(ns, IsGroup: false, user.Name));

    private static IEnumerable<(SubjectKey Key, Bound Bound)> SubjectsOf(RoleBinding? binding) =>
        binding
            ?.Subjects.Select(s =>
                (Key: new SubjectKey(binding.Namespace, s.Kind == RbacSubject.Group, s.AuthenticatedName), new Bound(binding, s))
            )
            .DistinctBy(entry => entry.Key)
        ?? [];

    /// <param name="Namespace">Of the binding.</param>
    private sealed record SubjectKey(string Namespace, bool IsGroup, string Name);

    private sealed record Bound(RoleBinding Binding, RbacSubject Subject);
}
