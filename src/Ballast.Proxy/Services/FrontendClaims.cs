using Ballast.Client;

namespace Ballast.Proxy.Services;

/// <summary>Decides which frontend gets a destination. The API lets any number of Services name the same external IP.</summary>
internal sealed class FrontendClaims
{
    private readonly Dictionary<ObjectKey, IReadOnlyList<Frontend>> _byService = [];
    private readonly Dictionary<Destination, List<Frontend>> _byDestination = [];

    public IEnumerable<Destination> Destinations => _byDestination.Keys;

    public Frontend? Winner(Destination destination) =>
        _byDestination.GetValueOrDefault(destination)?.MinBy(f => (f.Kind, f.Created, f.Service.Namespace, f.Service.Name));

    public IReadOnlyList<Frontend> Of(ObjectKey service) => _byService.GetValueOrDefault(service, []);

    /// <summary>Replaces the frontends of a Service, and returns the destinations that it had or has now.</summary>
    public IEnumerable<Destination> Replace(ObjectKey service, IReadOnlyList<Frontend> frontends)
    {
        var before = _byService.Remove(service, out var known) ? known : [];
        foreach (var frontend in before)
        {
            var claims = _byDestination[frontend.Destination];
            if (claims.Remove(frontend) && claims.Count == 0)
                _byDestination.Remove(frontend.Destination);
        }
        foreach (var frontend in frontends)
        {
            if (!_byDestination.TryAdd(frontend.Destination, [frontend]))
                _byDestination[frontend.Destination].Add(frontend);
        }
        if (frontends.Count > 0)
            _byService[service] = frontends;
        return before.Concat(frontends).Select(frontend => frontend.Destination);
    }
}
