using Ballast.ApiServer.Handlers;

namespace Ballast.TestClusters;

/// <summary>
/// The requests that a fault is for, in RBAC's words. What is null matches all. Discovery never matches, nor does a request of the
/// cluster's own controllers, scheduler and nodes.
/// </summary>
public sealed record RequestFilter
{
    private static readonly string[] Verbs = ["get", "list", "watch", "create", "update", "patch", "delete", "deletecollection"];

    /// <summary><c>get</c>, <c>list</c>, <c>watch</c>, <c>create</c>, <c>update</c>, <c>patch</c>, <c>delete</c> or
    /// <c>deletecollection</c>.</summary>
    public string? Verb { get; init; }

    /// <summary>The API group: <c>apps</c>, or empty for the core group.</summary>
    public string? Group { get; init; }

    /// <summary>The plural, <c>deployments</c>, or that with a subresource, <c>deployments/status</c>.</summary>
    public string? Resource { get; init; }

    /// <summary>The namespace in the request's path.</summary>
    public string? Namespace { get; init; }

    /// <summary>The name in the request's path. A <c>create</c> has none.</summary>
    public string? Name { get; init; }

    /// <summary>Who asks: <c>system:serviceaccount:default:my-operator</c>. It keeps a fault away from the test's own client.</summary>
    public string? User { get; init; }

    internal bool Matches(ApiRequest request)
    {
        var info = request.Info;
        return Is(Verb, info.Verb)
            && Is(Group, info.Group)
            && Is(Resource, info.Subresource.Length == 0 ? info.Resource : $"{info.Resource}/{info.Subresource}")
            && Is(Namespace, info.Namespace)
            && Is(Name, info.Name)
            && Is(User, request.User.Name);

        static bool Is(string? wanted, string actual) => wanted is null || wanted == actual;
    }

    /// <summary>A fault that can never happen would let its test pass.</summary>
    internal RequestFilter Checked() =>
        Verb is not null && !Verbs.Contains(Verb) ? throw new ArgumentException($"Verb \"{Verb}\" is not one of {string.Join(", ", Verbs)}")
        : Resource?.Any(char.IsUpper) == true ? throw new ArgumentException($"Resource \"{Resource}\" must be a plural in lower case")
        : this is { Verb: "create", Name: not null } && Resource?.Contains('/', StringComparison.Ordinal) != true
            ? throw new ArgumentException("a create has no Name in its path")
        : this;
}
