using System.Net;
using System.Text.Json;
using Ballast.Client.Events;
using Ballast.ComponentBase.Waiting;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Client.LeaderElection;

/// <summary>The lock as a <c>coordination.k8s.io/v1</c> Lease.</summary>
/// <param name="client">May be shared with the rest of the component, but must not be guarded by the leadership it is to win.</param>
/// <param name="ns">The Lease's namespace.</param>
/// <param name="name">The Lease's name.</param>
/// <param name="identity">See <see cref="NewIdentity"/>.</param>
/// <param name="events">Records leadership changes; null to record none.</param>
public sealed class LeaseLock(ApiClient client, string ns, string name, string identity, IEventRecorder? events = null) : ILeaderLock
{
    /// <summary><c>HOLDER@ADDRESS:PORT</c>. It names the holder, because client-go keeps annotations when it takes a Lease.</summary>
    public const string EarlyTakeoverAnnotation = "lease.ballast.dev/early-takeover";

    private static readonly TimeSpan WatchTimeout = TimeSpan.FromMinutes(5);

    private readonly ResourceClient<V1Lease> _leases = client.Resources<V1Lease>();
    private V1Lease? _last;

    /// <summary>Sends a slow read or update a second time. Both updates name the same version, so at most one is made.</summary>
    public Hedge? Hedge { get; init; }

    /// <summary>For those second attempts. A client with connections of its own gets past a server that hangs.</summary>
    public ApiClient? Spare { get; init; }

    public string Identity => identity;

    public string Description => $"{ns}/{name}";

    /// <summary>
    /// The host's name and a random part, as upstream's components name themselves; or what the supervisor that started this
    /// process chose for it in <c>LEADER_ELECTION_IDENTITY</c>, so that it can release the lease of a process that it saw die.
    /// </summary>
    public static string NewIdentity(string host) =>
        Environment.GetEnvironmentVariable("LEADER_ELECTION_IDENTITY") is { Length: > 0 } given ? given : $"{host}_{Guid.NewGuid()}";

    public async Task<LeaderElectionRecord?> GetAsync(CancellationToken cancel)
    {
        _last = await SendAsync((leases, token) => leases.FindAsync(ns, name, token), cancel);
        return _last is null ? null : RecordOf(_last.Spec) with { Endpoint = EndpointOf(_last) };
    }

    public async Task CreateAsync(LeaderElectionRecord record, CancellationToken cancel) =>
        _last = await _leases.CreateAsync(
            new V1Lease { Metadata = MetadataOf(record, new() { NamespaceProperty = ns, Name = name }), Spec = SpecOf(record, new()) },
            cancel
        );

    public async Task UpdateAsync(LeaderElectionRecord record, CancellationToken cancel)
    {
        var last = _last ?? throw new InvalidOperationException("get or create the lease before updating it");
        var next = last with { Metadata = MetadataOf(record, last.Metadata), Spec = SpecOf(record, last.Spec ?? new()) };
        var attempts = 0;
        _last = await SendAsync(WriteAsync, cancel);

        async Task<V1Lease> WriteAsync(ResourceClient<V1Lease> leases, CancellationToken token)
        {
            Interlocked.Increment(ref attempts);
            try
            {
                return await leases.UpdateAsync(next, token);
            }
            catch (HttpOperationException e) when (e.IsConflict && Volatile.Read(ref attempts) > 1)
            {
                // The conflict may be with the other attempt, whose answer is late or lost.
                var now = await leases.FindAsync(ns, name, token);
                if (now?.Spec?.HolderIdentity == next.Spec.HolderIdentity && now.Spec.RenewTime == next.Spec.RenewTime)
                    return now;
                throw;
            }
        }
    }

    public async Task WaitForChangeAsync(CancellationToken cancel)
    {
        try
        {
            if (_last is { } last)
            {
                await foreach (
                    var change in _leases.WatchAsync(ListScope.One(ns, name), last.Metadata.ResourceVersion, WatchTimeout, cancel)
                )
                {
                    if (change.Type != WatchEventType.Bookmark)
                        return;
                }
            }
        }
        catch (Exception e) when (e.IsApiFailure || e is JsonException or WatchExpiredException or WatchFailedException)
        {
            // No hint is available; the elector keeps polling.
        }

        // Only a change may complete this task. The elector cancels it when its next poll is due.
        await Task.Delay(Timeout.Infinite, cancel);
    }

    public void RecordEvent(string what)
    {
        var lease = _last;
        lease ??= new V1Lease
        {
            ApiVersion = "coordination.k8s.io/v1",
            Kind = "Lease",
            Metadata = new() { NamespaceProperty = ns, Name = name },
        };
        events?.Event(lease, EventType.Normal, "LeaderElection", $"{identity} {what}");
    }

    private Task<T> SendAsync<T>(Func<ResourceClient<V1Lease>, CancellationToken, Task<T>> request, CancellationToken cancel)
    {
        if (Hedge is not { } hedge)
            return request(_leases, cancel);
        return hedge.RunAsync((isSecond, token) => isSecond ? SendSecondAttemptAsync(request, token) : request(_leases, token), cancel);
    }

    private async Task<T> SendSecondAttemptAsync<T>(
        Func<ResourceClient<V1Lease>, CancellationToken, Task<T>> request,
        CancellationToken cancel
    )
    {
        try
        {
            return await request(Spare?.Resources<V1Lease>() ?? _leases, cancel);
        }
        catch (Exception e) when (e.IsApiFailure && e is not HttpOperationException { IsConflict: true })
        {
            // The first attempt may still succeed, so this failure must not end the request. The hedge cancels the wait when that ends.
            await Task.Delay(Timeout.Infinite, cancel);
            throw;
        }
    }

    private static LeaderElectionRecord RecordOf(V1LeaseSpec? spec) =>
        new(
            spec?.HolderIdentity ?? "",
            spec?.LeaseDurationSeconds ?? 0,
            spec?.AcquireTime ?? default,
            spec?.RenewTime ?? default,
            spec?.LeaseTransitions ?? 0
        );

    /// <summary>Null unless the holder agrees to an <see cref="EarlyTakeover"/>.</summary>
    public static IPEndPoint? EndpointOf(V1Lease lease)
    {
        if (lease.GetAnnotation(EarlyTakeoverAnnotation)?.Split('@') is not [var holder, var address])
            return null;
        if (holder != lease.Spec?.HolderIdentity)
            return null; // It is left over from an earlier holder.
        return IPEndPoint.TryParse(address, out var endpoint) ? endpoint : null;
    }

    private static V1ObjectMeta MetadataOf(LeaderElectionRecord record, V1ObjectMeta metadata)
    {
        var annotations = metadata.Annotations?.Where(a => a.Key != EarlyTakeoverAnnotation).ToDictionary() ?? [];
        if (record.Endpoint is { } endpoint)
            annotations[EarlyTakeoverAnnotation] = $"{record.HolderIdentity}@{endpoint}";
        return metadata with { Annotations = annotations.Count > 0 ? annotations : null };
    }

    private static V1LeaseSpec SpecOf(LeaderElectionRecord record, V1LeaseSpec spec) =>
        spec with
        {
            HolderIdentity = record.HolderIdentity,
            LeaseDurationSeconds = record.LeaseDurationSeconds,
            AcquireTime = MicroTime(record.AcquireTime),
            RenewTime = MicroTime(record.RenewTime),
            LeaseTransitions = record.LeaderTransitions,
        };

    /// <summary>
    /// MicroTime parsers require all six digits, but the serializer omits a zero fraction, so the fraction is never left at zero.
    /// </summary>
    private static DateTime MicroTime(DateTimeOffset time)
    {
        var utc = time.UtcDateTime;
        var micros = utc.AddTicks(-(utc.Ticks % TimeSpan.TicksPerMicrosecond));
        return micros.Ticks % TimeSpan.TicksPerSecond == 0 ? micros.AddMicroseconds(1) : micros;
    }
}
