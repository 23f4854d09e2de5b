using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.FlowControl;

/// <summary>A FlowSchema, ready to be matched against every request without allocating.</summary>
internal sealed class FlowSchema(JsonObject document, PriorityLevel level)
{
    private readonly Rule[] _rules = [.. document.Objects("spec", "rules").Select(rule => new Rule(rule))];
    private readonly string _distinguisher = document.Text("spec", "distinguisherMethod", "type");

    public string Name { get; } = document.Name;

    public string Uid { get; } = document.Uid;

    public long Precedence { get; } = document.Long("spec", "matchingPrecedence") ?? 0;

    public PriorityLevel Level => level;

    public FlowMetrics Metrics => field ??= new(level.Name, Name);

    public bool Matches(UserInfo user, RequestInfo info)
    {
        foreach (var rule in _rules)
        {
            if (rule.IsFor(user) && rule.Covers(info))
                return true;
        }
        return false;
    }

    public Flow FlowOf(UserInfo user, RequestInfo info) =>
        new(
            Name,
            _distinguisher switch
            {
                "ByUser" => user.Name,
                "ByNamespace" => info.Namespace,
                _ => "",
            }
        );

    private static bool Has(string[] values, string value) => values.Contains("*") || values.Contains(value);

    private sealed class Rule(JsonObject rule)
    {
        private readonly Func<UserInfo, bool>[] _subjects = [.. rule.Objects("subjects").Select(Subject)];
        private readonly Func<RequestInfo, bool>[] _resources = [.. rule.Objects("resourceRules").Select(Resources)];
        private readonly Func<RequestInfo, bool>[] _paths =
        [
            .. rule.Objects("nonResourceRules").SelectMany(paths => paths.Strings("nonResourceURLs"), Path),
        ];

        public bool IsFor(UserInfo user) => Any(_subjects, user);

        public bool Covers(RequestInfo info) => Any(info.IsResourceRequest ? _resources : _paths, info);

        private static bool Any<T>(Func<T, bool>[] tests, T value)
        {
            foreach (var test in tests)
            {
                if (test(value))
                    return true;
            }
            return false;
        }

        private static Func<UserInfo, bool> Subject(JsonObject subject)
        {
            if (subject.Object("group")?.Text("name") is { } group)
                return user => group == "*" || user.Groups.Contains(group);
            var account = subject.Object("serviceAccount");
            var prefix = account is null ? "" : $"system:serviceaccount:{account.Text("namespace")}:";
            var name = prefix + (account ?? subject.Object("user")).Text("name");
            return name == prefix + "*" ? user => user.Name.StartsWith(prefix, StringComparison.Ordinal) : user => user.Name == name;
        }

        private static Func<RequestInfo, bool> Resources(JsonObject rule)
        {
            var verbs = rule.Strings("verbs").ToArray();
            var groups = rule.Strings("apiGroups").ToArray();
            var namespaces = rule.Strings("namespaces").ToArray();
            var clusterScope = rule.Bool("clusterScope") == true;
            var resources = rule.Strings("resources")
                .Select(name => name.Split('/', 2))
                .Select(parts => (parts[0], parts.Length > 1 ? parts[1] : ""))
                .ToArray();
            return info =>
                Has(verbs, info.Verb)
                && Has(groups, info.Group)
                && (resources.Contains(("*", "")) || resources.Contains((info.Resource, info.Subresource)))
                && (info.Namespace.Length == 0 ? clusterScope : Has(namespaces, info.Namespace));
        }

        // As upstream, /healthz also covers what is below it.
        private static Func<RequestInfo, bool> Path(JsonObject rule, string url)
        {
            var verbs = rule.Strings("verbs").ToArray();
            var below = url.TrimEnd('*').TrimEnd('/') + "/";
            return info => Has(verbs, info.Verb) && (info.Path == url || info.Path.StartsWith(below, StringComparison.Ordinal));
        }
    }
}
