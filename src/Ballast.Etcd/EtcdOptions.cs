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

    /// <summary>Lets tests delay what is watched.</summary>
    public Func<IWatches, IWatches>? DecorateWatches { get; init; }

    /// <summary>Makes the calls to a member in place of gRPC, for the simulation.</summary>
    internal Func<Uri, Grpc.Core.CallInvoker>? Invoker { get; init; }

    /// <summary>Longest wait for a connection, TLS included.</summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Longest wait for one answer of a read.</summary>
    public TimeSpan ReadTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long a small read waits for its member before it asks another one as well: it takes a while to detect a hung member.
    /// </summary>
    public TimeSpan SecondAskAfter { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Longest wait for the answer to a write. etcd itself gives up after 7 s.</summary>
    public TimeSpan WriteTimeout { get; init; } = TimeSpan.FromSeconds(7.5);

    /// <summary>
    /// How long a call goes on while it is refused everywhere: long enough for an election, short enough that a lost quorum is reported
    /// soon.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a watch may be idle until it probes its member. After the same again, it moves to a prompt one.</summary>
    public TimeSpan WatchHeartbeat { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// With the deadlines of upstream's API server. The defaults suit a command, whose user would rather hear that etcd is slow.
    /// </summary>
    public EtcdOptions ForServer() =>
        this with
        {
            DialTimeout = TimeSpan.FromSeconds(20),
            ReadTimeout = TimeSpan.FromSeconds(60),
            WriteTimeout = TimeSpan.FromSeconds(34),
        };
}

/// <summary>Mutual TLS with files as kubeadm lays them out. Read again when they change, for new connections.</summary>
public sealed record EtcdTls(string CaFile, string CertFile, string KeyFile);
