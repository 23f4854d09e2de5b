using Ballast.ComponentBase.Commands;

namespace Ballast.Etcd;

/// <summary>One entry of <c>--etcd-servers-overrides</c>.</summary>
/// <param name="Prefix">The resource's storage prefix.</param>
/// <param name="Servers">The client URLs of its etcd.</param>
public sealed record EtcdOverride(string Prefix, IReadOnlyList<Uri> Servers)
{
    public const string Flag = "etcd-servers-overrides";
    public const string Events = "events";
    public const string Leases = "leases";

    /// <exception cref="UsageException">Names the entry and what is wrong with it.</exception>
    public static IReadOnlyList<EtcdOverride> Parse(IEnumerable<string> entries) =>
        [
            .. entries
                .Select(Parse)
                .GroupBy(entry => entry.Prefix)
                .Select(same =>
                    same.All(entry => entry.Servers.SequenceEqual(same.First().Servers))
                        ? same.First()
                        : throw new UsageException($"--{Flag} names {same.Key} twice, with different servers")
                ),
        ];

    private static EtcdOverride Parse(string entry) =>
        entry.Split('#') switch
        {
            ["/events" or "events.k8s.io/events", var servers] => new(Events, EtcdUrls.Parse(Flag, servers.Split(';'))),
            ["coordination.k8s.io/leases", var servers] => new(Leases, EtcdUrls.Parse(Flag, servers.Split(';'))),
            [var resource, _] when resource.Contains('/', StringComparison.Ordinal) => throw new UsageException(
                $"--{Flag}: \"{resource}\" must be /events or coordination.k8s.io/leases, because backups have only the main etcd"
            ),
            _ => throw new UsageException($"--{Flag}: \"{entry}\" is not like /events#https://ADDRESS:2379;https://ADDRESS:2379"),
        };
}
