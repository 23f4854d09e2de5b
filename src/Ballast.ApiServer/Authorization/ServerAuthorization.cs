using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Authorization.Node;
using Ballast.ApiServer.Authorization.Rbac;
using Ballast.ApiServer.Authorization.Webhook;
using Ballast.ApiServer.Bootstrap;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Supervision;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Authorization;

/// <summary>
/// The authorization of a server, as <c>--authorization-mode</c> or <c>--authorization-config</c> asks for it. Usable once
/// <see cref="RunAsync"/> has read the objects it decides by.
/// </summary>
public sealed class ServerAuthorization : IAuthorizer, IRuleResolver
{
    private readonly IResourceCatalog _catalog;
    private readonly ComponentContext _context;
    private readonly Func<Chain> _current;
    private readonly List<Func<CancellationToken, Task>> _background = [];

    // By type. They follow objects from the start on, so they outlive reloads.
    private Dictionary<string, Link>? _builtIn;
    private Task _graphSynced = Task.CompletedTask;

    /// <param name="modes">In order: <c>Node</c>, <c>RBAC</c>, <c>Webhook</c>, <c>AlwaysAllow</c>, <c>AlwaysDeny</c>.</param>
    /// <param name="catalog">Read once <see cref="RunAsync"/> is called; may still be empty now.</param>
    /// <param name="time">For the pauses between watches.</param>
    /// <param name="logs">For watches that end.</param>
    /// <param name="options">The other flags.</param>
    /// <exception cref="UsageException">The modes, or a file, are wrong.</exception>
    public ServerAuthorization(
        IReadOnlyList<string> modes,
        IResourceCatalog catalog,
        TimeProvider time,
        ILoggerFactory logs,
        AuthorizationOptions? options = null
    )
    {
        _catalog = catalog;
        _context = new(logs, time);
        if (options?.ConfigFile is { Length: > 0 } path)
        {
            var file = new ReloadingConfiguration<Chain>(
                new("authorization-config", path),
                "authorization",
                document => ChainOf(AuthorizationConfiguration.Kind.Read(document)),
                _context
            );
            _background.Add(file.RunAsync);
            _current = () => file.Current;
            return;
        }
        try
        {
            var chain = ChainOf(AuthorizationConfiguration.FromFlags(modes, options?.Webhook));
            _current = () => chain;
        }
        catch (FormatException wrong)
        {
            throw new UsageException($"--authorization-webhook-config-file: {wrong.Message}");
        }
    }

    public IAuthorizer Authorizer => this;

    public IRuleResolver Rules => this;

    /// <summary>Kubelets' requests wait until then, which takes seconds in a large cluster.</summary>
    internal string? NotReadyBecause => _graphSynced.IsCompleted ? null : "the node authorizer has not read all pods yet";

    /// <summary>Watches the objects and the file that decisions depend on, until <paramref name="cancel"/> fires.</summary>
    public Task RunAsync(CancellationToken cancel) => Supervisor.RunAsync(_background, cancel);

    ValueTask<(AuthorizationDecision Decision, string Reason)> IAuthorizer.AuthorizeAsync(
        AuthorizationAttributes attributes,
        CancellationToken cancel
    ) => _current().Authorizer.AuthorizeAsync(attributes, cancel);

    ValueTask<UserRules> IRuleResolver.RulesForAsync(UserInfo user, string ns, CancellationToken cancel) =>
        _current().Rules.RulesForAsync(user, ns, cancel);

    private Chain ChainOf(AuthorizationConfiguration configuration)
    {
        var types = configuration.Authorizers.Select(a => a.Type).Where(type => type != "Webhook").ToHashSet();
        _builtIn ??= types.ToDictionary(type => type, BuiltIn);
        if (!types.SetEquals(_builtIn.Keys))
            throw new FormatException(
                $"only webhooks can be added or removed without a restart; the others must stay [{string.Join(' ', _builtIn.Keys)}]"
            );
        var links = configuration.Authorizers.Select(a => _builtIn.GetValueOrDefault(a.Type) ?? WebhookOf(a)).ToList();
        return new(
            new([new PrivilegedGroupAuthorizer("system:masters"), .. links.Select(link => link.Authorizer)]),
            new([.. links.Select(link => link.Rules).OfType<IRuleResolver>()])
        );
    }

    private Link WebhookOf(AuthorizerSettings settings)
    {
        var webhook = new WebhookAuthorizer(settings.Name, settings.Webhook!, _context);
        return new(webhook, webhook);
    }

    private Link BuiltIn(string type)
    {
        var log = _context.Logs.CreateLogger("Authorization");
        switch (type)
        {
            case "Node":
                var graph = new NodeGraph(_catalog, _context.Time, log);
                var nodes = new NodeAuthorizer(graph, _catalog, DefaultClusterRoles.Roles.Single(r => r.Name == "system:node").Rules);
                _background.Add(graph.RunAsync);
                _graphSynced = graph.Synced;
                return new(nodes, nodes);
            case "RBAC":
                var objects = new RbacObjects(_catalog, _context.Time, log);
                _background.Add(objects.RunAsync);
                return new(new RbacAuthorizer(objects), objects);
            default:
                return new(type == "AlwaysAllow" ? FixedAuthorizer.AlwaysAllow : FixedAuthorizer.AlwaysDeny, null);
        }
    }

    private sealed record Link(IAuthorizer Authorizer, IRuleResolver? Rules);

    private sealed record Chain(AuthorizerChain Authorizer, RuleResolverChain Rules);
}
