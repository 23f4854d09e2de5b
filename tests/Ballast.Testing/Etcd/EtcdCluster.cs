using System.Globalization;
using Ballast.Etcd;
using Ballast.Testing.Files;

namespace Ballast.Testing.Etcd;

/// <summary>
/// Real etcd members on free loopback ports, with their data in a temporary folder. Disposing ends every process, also a paused one, and
/// removes the data.
/// </summary>
public sealed class EtcdCluster : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _folder;
    private readonly List<EtcdTestMember> _members;

    private EtcdCluster(DirectoryInfo folder, IReadOnlyList<EtcdTestMember> members, EtcdTls? tls)
    {
        _folder = folder;
        _members = [.. members];
        Tls = tls;
    }

    public IReadOnlyList<EtcdTestMember> Members => _members;

    /// <summary>The client's side of TLS; null for plain HTTP.</summary>
    public EtcdTls? Tls { get; }

    public EtcdOptions Options => new([.. Members.Select(m => m.ClientUrl)]) { Tls = Tls };

    public EtcdClient CreateClient(TimeProvider? time = null) => new(Options, time ?? TimeProvider.System);

    /// <summary>Starts the members and waits until every one answers and knows the leader.</summary>
    /// <param name="members">The number of members.</param>
    /// <param name="tls">Whether clients connect over TLS.</param>
    /// <param name="peers">A proxy network between the members, owned by the caller; null for none.</param>
    public static async Task<EtcdCluster> StartAsync(int members = 1, bool tls = false, PeerNetwork? peers = null)
    {
        for (var attempt = 1; ; attempt++)
        {
            var cluster = Prepare(members, tls, peers);
            try
            {
                foreach (var member in cluster.Members)
                    member.Start();
                await cluster.WaitUntilHealthyAsync();
                return cluster;
            }
            catch (Exception e) when (attempt < 4 && e is TimeoutException or InvalidOperationException)
            {
                await cluster.DisposeAsync(); // most likely another process took one of the ports
            }
        }
    }

    /// <summary>Waits until every running member answers and knows a leader.</summary>
    public async Task WaitUntilHealthyAsync()
    {
        using var client = CreateClient();
        using var timeout = new CancellationTokenSource(Patience.Of(StartTimeout));
        foreach (var member in Members.Where(m => m.IsRunning))
        {
            while (!await IsHealthyAsync(client, member, timeout.Token))
            {
                if (!member.IsRunning)
                    throw new InvalidOperationException($"{member.Name} exited: {member.LogTail()}");
                if (timeout.IsCancellationRequested)
                    throw new TimeoutException($"{member.Name} did not become healthy: {member.LogTail()}");
                await Task.Delay(20);
            }
        }
    }

    /// <summary>Adds a learner to a cluster without TLS, starts it, and waits until it answers.</summary>
    public async Task<EtcdTestMember> AddLearnerAsync(CancellationToken cancel, Uri? advertised = null)
    {
        var urls = Enumerable.Range(0, 2).Select(_ => new Uri($"http://127.0.0.1:{TestPort.Reserve()}")).ToList();
        var learner = new EtcdTestMember($"etcd-{_members.Count + 1}", _folder.FullName, urls[0], urls[1], null, null)
        {
            Joins = true,
            Advertised = advertised,
        };
        using (var client = CreateClient())
            await client.Members.AddAsLearnerAsync(learner.PeerUrl.OriginalString, cancel);
        _members.Add(learner);
        learner.InitialCluster = string.Join(',', _members.Select(m => $"{m.Name}={m.PeerUrl.OriginalString}"));
        learner.Start();
        await WaitUntilHealthyAsync();
        return learner;
    }

    /// <summary>The current leader.</summary>
    public async Task<EtcdTestMember> LeaderAsync(CancellationToken cancel)
    {
        using var client = CreateClient();
        while (true)
        {
            foreach (var member in Members.Where(m => m.IsRunning))
            {
                try
                {
                    if ((await client.Maintenance.StatusAsync(member.ClientUrl, cancel)).IsLeader)
                        return member;
                }
                catch (EtcdException)
                {
                    // not this one
                }
            }
            await Task.Delay(50, cancel);
        }
    }

    private static async Task<bool> IsHealthyAsync(EtcdClient client, EtcdTestMember member, CancellationToken cancel)
    {
        try
        {
            return (await client.Maintenance.StatusAsync(member.ClientUrl, cancel)).Leader != 0;
        }
        catch (Exception e) when (e is EtcdException or OperationCanceledException)
        {
            return false;
        }
    }

    private static EtcdCluster Prepare(int count, bool tls, PeerNetwork? peers)
    {
        var folder = DataFolder.Create("ballast-etcd-");
        var certificates = tls ? EtcdCertificates.Create(folder.FullName) : null;
        var scheme = tls ? "https" : "http";
        var members = Enumerable
            .Range(0, count)
            .Select(i => new EtcdTestMember(
                string.Create(CultureInfo.InvariantCulture, $"etcd-{i + 1}"),
                folder.FullName,
                new Uri($"{scheme}://127.0.0.1:{TestPort.Reserve()}"),
                new Uri($"http://127.0.0.1:{TestPort.Reserve()}"),
                peers,
                certificates
            ))
            .ToList();
        var initialCluster = string.Join(',', members.Select(m => $"{m.Name}={m.PeerUrl.OriginalString}"));
        foreach (var member in members)
            member.InitialCluster = initialCluster;
        return new EtcdCluster(folder, members, certificates?.Client);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var member in Members)
            await member.KillAsync();
        _folder.Delete(recursive: true);
    }
}
