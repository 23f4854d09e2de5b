using System.Net;
using Ballast.Admin.LoadBalancers;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Http;

namespace Ballast.Admin.Status;

/// <summary>The API servers as one of Ballast's load balancers sees them.</summary>
public static class BalancerBackends
{
    /// <exception cref="HttpRequestException">It does not answer.</exception>
    public static async Task<IReadOnlyList<BackendStatus>> ReadAsync(IPAddress address, CancellationToken cancel)
    {
        using var http = new HttpClient(new HttpTransport().CreateHandler());
        var url = new Uri($"http://{new IPEndPoint(address, HostBalancer.StatusPort)}/status");
        return (await http.GetFromJsonAsync(url, JsonCodec.Web.TypeInfo<Answer>(), cancel))?.Backends ?? [];
    }

    internal sealed record Answer(List<BackendStatus> Backends);
}
