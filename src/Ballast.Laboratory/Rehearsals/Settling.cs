using System.Security.Cryptography.X509Certificates;
using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Supervision;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Laboratory.Rehearsals;

/// <summary>Finds the moment at which the controllers have seen everything, and have done what they want to.</summary>
/// <param name="prefix">Where the objects are in etcd.</param>
internal sealed class Settling(Host host, EtcdClient etcd, string prefix, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>These never rest.</summary>
    private static readonly string[] Heartbeats = ["events", "leases", "masterleases"];

    private volatile Write? _last;

    /// <summary>Waits until the controllers run, their queues stand still, and nothing is written.</summary>
    /// <returns>Null if that has happened; else what has not, in one clause.</returns>
    public async Task<string?> WaitAsync(CancellationToken cancel)
    {
        var revision = await etcd.KeyValues.CurrentRevisionAsync(cancel);
        await using var watch = new Supervisor(NullLogger.Instance, cancel);
        _ = watch.Start("writes", stop => FollowAsync(revision + 1, stop));
        using var certificate = AdministratorCertificate();
        using var http = new HttpTransport { Trust = ServerTrust.Any, ClientCertificate = () => certificate }.CreateClient(Timeout);
        var seen = ((string?)null, _last);
        var since = time.GetTimestamp();
        var poll = new Poll(PollEvery, Timeout, time);
        while (await poll.NextAsync(cancel))
        {
            if (watch.Failed.IsFaulted)
                await watch.Failed;
            var now = (Queues: await QueuesAsync(http, cancel), _last);
            if (now.Queues is null || now != seen)
            {
                seen = now;
                since = time.GetTimestamp();
            }
            else if (time.GetElapsedTime(since) >= Quiet)
                return null;
        }
        return seen.Item1 is null
            ? $"the controllers do not start {poll.Within}"
            : $"the controllers do not come to rest {poll.Within}{(_last is { } last ? $": they last wrote {last.Key}" : "")}";
    }

    private async Task FollowAsync(long revision, CancellationToken stop)
    {
        await foreach (var batch in etcd.Watches.WatchAsync(KeyRange.Prefix(prefix + "/"), revision, withPrevious: false, stop))
        {
            foreach (var key in batch.Events.Select(change => change.KeyValue.Key[(prefix.Length + 1)..]))
            {
                if (!Heartbeats.Contains(key.Split('/')[0]))
                    _last = new(key, batch.Revision);
            }
        }
    }

    /// <summary>The depths of the controllers' queues. Null until the caches are filled and the controllers run.</summary>
    private async Task<string?> QueuesAsync(HttpClient http, CancellationToken cancel)
    {
        try
        {
            var lines = (await http.GetStringAsync(new Uri($"https://{host.Address}:10257/metrics"), cancel)).Split('\n');
            return lines.Any(line => line.StartsWith("running_managed_controllers{", StringComparison.Ordinal))
                ? string.Concat(lines.Where(line => line.StartsWith("workqueue_depth{", StringComparison.Ordinal)))
                : null;
        }
        catch (HttpRequestException)
        {
            return null; // It is starting.
        }
    }

    private X509Certificate2 AdministratorCertificate()
    {
        using var ca = new ControlPlanePki(host.Paths, KeyAlgorithm.EcdsaP256, time).ClusterCa();
        var pair = ca.Issue(new("ballast") { Client = true, Organizations = ["system:masters"] }, KeyAlgorithm.EcdsaP256, time);
        return X509Certificate2.CreateFromPem(pair.CertificatePem, pair.KeyPem);
    }

    private sealed record Write(string Key, long Revision);
}
