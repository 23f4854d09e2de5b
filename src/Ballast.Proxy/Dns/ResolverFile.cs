using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Dns;

/// <summary>The name servers in a resolv.conf. It is read again every few seconds, because DHCP and VPNs change it.</summary>
internal sealed class ResolverFile(DnsOptions options, ComponentContext context)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(5);
    private volatile Reading? _last;

    public IReadOnlyList<IPEndPoint> Resolvers()
    {
        if (_last is not { } last || context.Time.GetElapsedTime(last.Timestamp) > Lifetime)
            _last = last = new(Read(), context.Time.GetTimestamp());
        return last.Resolvers;
    }

    private IReadOnlyList<IPEndPoint> Read()
    {
        try
        {
            // A machine may list the cluster's DNS itself. Asking that would be a loop.
            return
            [
                .. ResolvConf
                    .Read(options.ResolverFile, options.SystemdFile)
                    .Select(NameServer)
                    .OfType<IPAddress>()
                    .Except([options.Address])
                    .Select(address => new IPEndPoint(address, 53)),
            ];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            context.Logs.CreateLogger<ResolverFile>().LogWarning("Cannot read the list of resolvers: {Message}", failure.Message);
            return _last?.Resolvers ?? [];
        }
    }

    private static IPAddress? NameServer(string[] line) =>
        line is ["nameserver", var text, ..] && IPAddress.TryParse(text, out var address) ? address : null;

    private sealed record Reading(IReadOnlyList<IPEndPoint> Resolvers, long Timestamp);
}
