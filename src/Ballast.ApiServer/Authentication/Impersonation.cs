using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Authorization;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Authentication;

/// <summary>
/// Acting as someone else (<c>kubectl --as</c>): each user, group, uid and extra value asked for needs the verb <c>impersonate</c> on it.
/// Constrained impersonation (KEP-5284) needs <c>impersonate:MODE</c> instead, and <c>impersonate-on:MODE:VERB</c> for the request.
/// </summary>
public sealed class Impersonation(IAuthorizer authorizer)
{
    private const string ApiGroup = "authentication.k8s.io";
    private const string AssociatedNode = "associated-node";

    internal bool AllowsConstrained { get; init; }

    /// <summary>Who the request acts as: <paramref name="user"/> itself if it does not ask for someone else.</summary>
    /// <param name="request">What it does as that one. Without it, no constraint can be checked.</param>
    /// <exception cref="StatusException">Forbidden; BadRequest if a name is missing.</exception>
    public async ValueTask<UserInfo> ResolveAsync(
        HttpContext context,
        UserInfo user,
        CancellationToken cancel,
        Func<AuthorizationAttributes>? request = null
    )
    {
        if (Read(context.Request.Headers) is not { } wanted)
            return user;
        var acting = wanted with { Groups = GroupsOf(wanted), Certificate = user.Certificate };
        if (await RefusalAsync(Parts(user, wanted, mode: null), cancel) is not { } refusal)
            return acting;
        if (!AllowsConstrained || request?.Invoke() is not { } action)
            throw refusal;
        foreach (var mode in ModesFor(user, wanted))
        {
            if (
                await RefusalAsync([action with { Verb = $"impersonate-on:{mode}:{action.Verb}" }, .. Parts(user, wanted, mode)], cancel)
                is null
            )
                return acting with
                {
                    Groups = NodeOf(wanted) is null ? acting.Groups : ["system:nodes", .. acting.Groups],
                    ImpersonationConstraint = $"impersonate:{mode}",
                };
        }
        throw refusal;
    }

    private static UserInfo? Read(IHeaderDictionary headers)
    {
        var name = headers["Impersonate-User"].ToString();
        var groups = headers["Impersonate-Group"];
        var uid = headers["Impersonate-Uid"].ToString();
        var extra = HeaderExtra.Read(headers, ["Impersonate-Extra-"]);
        if (name.Length > 0)
            return new(name, [.. groups.OfType<string>()]) { Uid = uid, Extra = extra };
        return groups.Count + uid.Length + extra.Count == 0
            ? null
            : throw StatusException.BadRequest("requested groups, a UID or extras without impersonating a user name");
    }

    /// <summary>Nodes and service accounts have fixed groups, and no mode leads to <c>system:masters</c>.</summary>
    private static string[] ModesFor(UserInfo user, UserInfo wanted)
    {
        var node = NodeOf(wanted);
        if (node is null && AccountOf(wanted) is null)
            return wanted.Groups.Any(group => group is "" or "system:masters") || !wanted.Extra.All(IsWellFormed) ? [] : ["user-info"];
        if (wanted is not { Groups: [], Uid: "", Extra.Count: 0 })
            return [];
        if (node is null)
            return ["serviceaccount"];
        var runsThere =
            AccountOf(user) is not null
            && user.Extra.GetValueOrDefault("authentication.kubernetes.io/node-name") is [var own]
            && own == node;
        return runsThere ? [AssociatedNode, "arbitrary-node"] : ["arbitrary-node"];

        static bool IsWellFormed(KeyValuePair<string, IReadOnlyList<string>> extra) =>
            extra.Key.Split('/', 2) is [var domain, [_, ..]]
            && !NameRules.DnsSubdomain(domain).Any()
            && !extra.Key.Any(char.IsUpper)
            && !extra.Value.Contains("");
    }

    /// <summary>The permissions that the identity takes.</summary>
    private static IEnumerable<AuthorizationAttributes> Parts(UserInfo user, UserInfo wanted, string? mode)
    {
        var part = new AuthorizationAttributes(user, mode is null ? "impersonate" : $"impersonate:{mode}")
        {
            IsResourceRequest = true,
            Group = mode is null ? "" : ApiGroup,
            Version = "v1",
        };
        if (AccountOf(wanted) is var (ns, account))
            yield return part with
            {
                Resource = "serviceaccounts",
                Namespace = ns,
                Name = account,
            };
        else if (mode is not null && NodeOf(wanted) is { } node)
            yield return part with
            {
                Resource = "nodes",
                Name = mode == AssociatedNode ? "*" : node,
            };
        else
            yield return part with
            {
                Resource = "users",
                Name = wanted.Name,
            };
        foreach (var group in wanted.Groups)
            yield return part with
            {
                Resource = "groups",
                Name = group,
            };
        foreach (var (key, values) in wanted.Extra)
        {
            foreach (var value in values)
                yield return part with
                {
                    Group = ApiGroup,
                    Resource = "userextras",
                    Subresource = key,
                    Name = value,
                };
        }
        if (wanted.Uid.Length > 0)
            yield return part with
            {
                Group = ApiGroup,
                Resource = "uids",
                Name = wanted.Uid,
            };
    }

    private async Task<StatusException?> RefusalAsync(IEnumerable<AuthorizationAttributes> permissions, CancellationToken cancel)
    {
        foreach (var asked in permissions)
        {
            if (await authorizer.AuthorizeAsync(asked, cancel) is (not AuthorizationDecision.Allow, var reason))
                return asked.ToForbidden(reason);
        }
        return null;
    }

    private static (string Namespace, string Name)? AccountOf(UserInfo user) =>
        user.Name.Split(':') is ["system", "serviceaccount", var ns, var name]
        && !NameRules.DnsLabel(ns).Any()
        && !NameRules.DnsSubdomain(name).Any()
            ? (ns, name)
            : null;

    private static string? NodeOf(UserInfo user) =>
        user.Name.Split(':', 3) is ["system", "node", var name] && !NameRules.DnsSubdomain(name).Any() ? name : null;

    // A service account acts with its groups, an anonymous user with its own, and everyone else as authenticated.
    private static List<string> GroupsOf(UserInfo wanted)
    {
        List<string> groups = [.. wanted.Groups];
        if (groups is [] && AccountOf(wanted) is var (ns, _))
            groups.AddRange(["system:serviceaccounts", "system:serviceaccounts:" + ns]);
        var mark = wanted.Name == UserInfo.Anonymous.Name ? "system:unauthenticated" : "system:authenticated";
        if (!groups.Contains("system:unauthenticated") && !groups.Contains(mark))
            groups.Add(mark);
        return groups;
    }
}
