using System.Collections.Concurrent;

namespace Ballast.ApiServer.Registry;

/// <summary>How much of a request is audited. Each level includes the ones before it.</summary>
public enum AuditLevel
{
    None,
    Metadata,
    Request,
    RequestResponse,
}

/// <summary>What authorization and admission add to the audit event of one request. Safe for concurrent use.</summary>
/// <param name="level">The level at which the request is audited.</param>
public sealed class AuditAnnotations(AuditLevel level)
{
    private const string Decision = "authorization.k8s.io/decision";
    private const string Reason = "authorization.k8s.io/reason";

    private readonly ConcurrentDictionary<string, string> _all = new(concurrencyLevel: 1, capacity: 4);

    public IReadOnlyDictionary<string, string> All => _all;

    /// <summary>Adds an annotation. The first value of a key stays, so no plugin can overwrite what another has recorded.</summary>
    /// <param name="key">Has the form <c>plugin.example.com/name</c>.</param>
    /// <param name="value">Any text.</param>
    /// <param name="minimumLevel">Use <see cref="AuditLevel.Request"/> if the value shows part of the object, as a patch does.</param>
    public void Add(string key, string value, AuditLevel minimumLevel = AuditLevel.Metadata)
    {
        if (level >= minimumLevel)
            _all.TryAdd(key, value);
    }

    /// <summary>A request may need several permissions, as a restore does. The one that it lacks replaces those that it has.</summary>
    /// <param name="isAllowed">Null if the authorizer has failed.</param>
    /// <param name="reason">The authorizer's.</param>
    internal void AddAuthorization(bool? isAllowed, string reason)
    {
        if (isAllowed != true)
        {
            _all.TryRemove(Decision, out _);
            _all.TryRemove(Reason, out _);
        }
        Add(Reason, reason);
        if (isAllowed is { } allowed)
            Add(Decision, allowed ? "allow" : "forbid");
    }
}
