using System.Net;
using System.Net.Sockets;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Apply.Agent;

/// <summary>Asks each address of the endpoint, from this host, whether a ready API server with this cluster's CA is behind it.</summary>
/// <param name="Timeout">How long to wait for the first that does.</param>
internal sealed record CheckEndpoint(string Host, int Port, TimeSpan Timeout) : Request<IReadOnlyList<EndpointAddress>>
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>The name that the certificate must have; null for the host.</summary>
    public string? ServerName { get; init; }

    protected override async Task<IReadOnlyList<EndpointAddress>> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var http = Readyz.TrustingClient(agent.Paths.Pki("ca.crt"));
        var poll = new Poll(PollEvery, Timeout, agent.Time);
        return await poll.ReadUntilAsync(AskAllAsync, found => found.Any(address => address.Error is null), cancel);

        async Task<EndpointAddress[]> AskAllAsync()
        {
            var addresses = await ResolveAsync(cancel);
            return await Task.WhenAll(addresses.Select(address => AskAsync(http, address, cancel)));
        }
    }

    private async Task<IEnumerable<IPAddress>> ResolveAsync(CancellationToken cancel)
    {
        try
        {
            return (await Dns.GetHostAddressesAsync(Host, cancel)).Distinct();
        }
        catch (SocketException)
        {
            return []; // Which is reported as a name without addresses.
        }
    }

    private async Task<EndpointAddress> AskAsync(HttpClient http, IPAddress address, CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"https://{new IPEndPoint(address, Port)}/readyz");
        // The certificate is checked against this name.
        request.Headers.Host = ServerName ?? (IPAddress.TryParse(Host, out _) ? null : Host);
        try
        {
            using var answer = await http.SendAsync(request, cancel);
            return new($"{address}", answer.IsSuccessStatusCode ? null : $"/readyz answers {(int)answer.StatusCode}");
        }
        catch (HttpRequestException unreachable)
        {
            return new($"{address}", unreachable.InnerException?.Message ?? unreachable.Message);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return new($"{address}", "it does not answer");
        }
    }
}

/// <param name="Error">Null if the API answers there.</param>
internal sealed record EndpointAddress(string Address, string? Error);
