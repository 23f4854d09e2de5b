using System.Collections.Concurrent;
using Ballast.Client;
using k8s.Models;

namespace Ballast.ControllerManager.CronJobs;

/// <summary>When each CronJob got another schedule or zone. The new one's earlier times were not missed. Thread-safe.</summary>
internal sealed class ScheduleChanges
{
    private readonly ConcurrentDictionary<ObjectKey, (string Uid, (string, string) Schedule, DateTime? At)> _seen = [];

    /// <returns>Null if this leader has seen no change.</returns>
    public DateTime? Note(V1CronJob cronJob, DateTime now)
    {
        var key = ObjectKey.Of(cronJob);
        var uid = cronJob.Metadata.Uid;
        var schedule = (cronJob.Spec.Schedule, cronJob.Spec.TimeZone);
        var at =
            !_seen.TryGetValue(key, out var last) || last.Uid != uid ? null
            : last.Schedule == schedule ? last.At
            : now;
        _seen[key] = (uid, schedule, at);
        return at;
    }

    public void Forget(ObjectKey key) => _seen.TryRemove(key, out _);
}
