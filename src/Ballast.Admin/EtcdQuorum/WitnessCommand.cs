using System.CommandLine;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Commands;
using Microsoft.Extensions.Logging;

namespace Ballast.Admin.EtcdQuorum;

/// <summary><c>ballast etcd-witness</c>.</summary>
public static class WitnessCommand
{
    /// <summary>A dead member is the usual reason for an election, and is asked too.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public static Command Create() =>
        ComponentCommand.Create(
            EtcdHostRole.WitnessComponent,
            "Hands etcd's leadership to another member whenever this host's member has it.",
            flags =>
            {
                var server = flags.String("etcd-server", "", "The client URL of this host's member.");
                var authority = flags.String("etcd-cafile", "", "The CA of the etcd members.");
                var certificate = flags.String("etcd-certfile", "", "The client certificate for etcd.");
                var key = flags.String("etcd-keyfile", "", "The key of --etcd-certfile.");
                return async (context, cancel) =>
                {
                    if (!Uri.TryCreate(server.Value, UriKind.Absolute, out var url) || url.Scheme != Uri.UriSchemeHttps)
                        throw new UsageException("--etcd-server must be a URL like https://10.0.0.13:2379", 2);
                    if (Array.Find([authority, certificate, key], file => !File.Exists(file.Value)) is { } missing)
                        throw new UsageException($"--{missing.Name}: there is no file \"{missing.Value}\"", 2);
                    using var etcd = ClusterEtcd.Connect(
                        [url],
                        new Etcd.EtcdTls(authority.Value, certificate.Value, key.Value),
                        context.Time,
                        Timeout
                    );
                    await new LeadershipHandover(
                        etcd,
                        Random.Shared,
                        context.Time,
                        context.Logs.CreateLogger<LeadershipHandover>()
                    ).RunAsync(cancel);
                    return 0;
                };
            }
        );
}
