namespace Ballast.ApiServer.Authentication.ServiceAccounts;

/// <summary>Who has lately shown a token that the signing key has not signed. A rotation asks before it drops the old key.</summary>
internal sealed class OldKeyUses(string signingKey, TimeProvider time)
{
    private const int MostKept = 100;

    private readonly Dictionary<string, long> _lastUses = []; // guarded by itself

    public void Note(string? key, ServiceAccountIdentity identity)
    {
        if (key == signingKey)
            return;
        lock (_lastUses)
        {
            _lastUses[identity.Pod is { } pod ? $"pod {identity.Namespace}/{pod.Name}" : identity.Subject] = time.GetTimestamp();
            if (_lastUses.Count > MostKept)
                _lastUses.Remove(_lastUses.MinBy(use => use.Value).Key);
        }
    }

    public IReadOnlyList<string> Within(TimeSpan span)
    {
        lock (_lastUses)
            return [.. _lastUses.Where(use => time.GetElapsedTime(use.Value) < span).Select(use => use.Key)];
    }
}
