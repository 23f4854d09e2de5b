using System.Diagnostics;

namespace Ballast.Etcd;

/// <summary>Where etcd is and how to reach it.</summary>
/// <param name="Endpoints">Client URLs of the members (<c>https://10.0.0.1:2379</c>); any one that is healthy is used.</param>
public sealed record EtcdOptions(IReadOnlyList<Uri> Endpoints)
{
    /// <summary>Null for plain HTTP endpoints.</summary>
    public EtcdTls? Tls { get; init; }

    /// <summary>Starts the span of a call by the name of its method, if the caller is traced. Null for no tracing.</summary>
    public Func<string, Activity?>? StartSpan { get; init; }

    /// <summary>Opens the connection to a member. Null for TCP from this machine.</summary>
    public Func<Uri, CancellationToken, Task<Stream>>? Dial { get; init; }

    /// <summary>Longest wait for a connection, TLS included.</summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Longest wait for one answer of a read; then another member is asked.</summary>
    public TimeSpan ReadTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long a small read waits for its member before it asks another one as well: it takes a while to detect a hung member.
    /// </summary>
    public TimeSpan SecondAskAfter { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Longest wait for the answer to a write. etcd itself gives up after 7 s.</summary>
    public TimeSpan WriteTimeout { get; init; } = TimeSpan.FromSeconds(7.5);

    /// <summary>
    /// How long a call keeps looking for a member that can serve it: long enough for an election, short enough that a lost
    /// quorum is reported soon.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a watch may be silent before it probes its member. It fails over after the same interval again.</summary>
    public TimeSpan WatchHeartbeat { get; init; } = TimeSpan.FromSeconds(1);
}

/// <summary>Mutual TLS with files as kubeadm lays them out. Read again when they change, for new connections.</summary>
public sealed record EtcdTls(string CaFile, string CertFile, string KeyFile);
