using System.Collections.Concurrent;
using Ballast.ApiServer.Handlers;

namespace Ballast.ApiServer.FlowControl;

/// <summary>Counts this server's open watches, to tell how many of them a write may wake. Safe for concurrent use.</summary>
internal sealed class WatchCounts
{
    private readonly ConcurrentDictionary<Scope, int> _counts = [];

    /// <param name="change">1 when it starts, -1 when it ends.</param>
    public void Add(RequestInfo watch, int change)
    {
        var scope = Scope.Of(watch);
        if (_counts.AddOrUpdate(scope, change, (_, count) => count + change) == 0)
            _counts.TryRemove(new(scope, 0));
    }

    /// <summary>The watches of the whole resource, of the namespace and of the object, whatever their selectors.</summary>
    public int InterestedIn(RequestInfo write)
    {
        var scope = Scope.Of(write);
        return _counts.GetValueOrDefault(scope with { Namespace = "", Name = "" })
            + (scope.Namespace.Length == 0 ? 0 : _counts.GetValueOrDefault(scope with { Name = "" }))
            + (scope.Name.Length == 0 ? 0 : _counts.GetValueOrDefault(scope));
    }

    private readonly record struct Scope(string Group, string Resource, string Namespace, string Name)
    {
        public static Scope Of(RequestInfo info) => new(info.Group, info.Resource, info.Namespace, info.Name);
    }
}
