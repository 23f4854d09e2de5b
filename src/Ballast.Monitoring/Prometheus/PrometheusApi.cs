using System.Text;
using System.Text.Json;
using Ballast.Admin;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Http;

namespace Ballast.Monitoring.Prometheus;

/// <summary>The HTTP API of a Prometheus on this machine.</summary>
public sealed class PrometheusApi(Uri url, string password = "") : IDisposable
{
    private readonly HttpClient _http = new(new HttpTransport().CreateHandler())
    {
        BaseAddress = url,
        DefaultRequestHeaders =
        {
            Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{PrometheusLogin.User}:{password}"))),
        },
    };

    public async Task<bool> IsReadyAsync(CancellationToken cancel)
    {
        try
        {
            using var answer = await _http.GetAsync(new Uri("/-/ready", UriKind.Relative), cancel);
            return answer.IsSuccessStatusCode;
        }
        catch (Exception unavailable) when (IsUnanswered(unavailable))
        {
            return false;
        }
    }

    /// <summary>Evaluates PromQL now. Each series has its labels in <c>metric</c>, and <c>value</c> or <c>values</c>.</summary>
    /// <exception cref="ClusterException">Prometheus does not answer, or refuses the query.</exception>
    public async Task<IReadOnlyList<JsonElement>> QueryAsync(string query, CancellationToken cancel) =>
        await ListAsync($"query?query={Uri.EscapeDataString(query)}", "result", cancel);

    /// <summary>The targets whose last scrape failed or is still to come, each with the reason.</summary>
    /// <exception cref="ClusterException">Prometheus does not answer.</exception>
    public async Task<IEnumerable<string>> FailingTargetsAsync(CancellationToken cancel) =>
        await ListAsync("targets?state=active", "activeTargets", cancel) is [_, ..] targets
            ? from target in targets
            let health = target.GetProperty("health").GetString()
            where health != "up"
            select $"{target.GetProperty("scrapeUrl")}: {(health == "down" ? $"{target.GetProperty("lastError")}" : "not tried yet")}"
            : ["anything yet"];

    public void Dispose() => _http.Dispose();

    private async Task<JsonElement[]> ListAsync(string path, string field, CancellationToken cancel)
    {
        try
        {
            var answer = await _http.GetFromJsonAsync($"/api/v1/{path}", JsonCodec.Web.TypeInfo<JsonElement>(), cancel);
            return [.. answer.GetProperty("data").GetProperty(field).EnumerateArray()];
        }
        catch (Exception unavailable) when (IsUnanswered(unavailable))
        {
            throw new ClusterException($"Prometheus at {url} cannot be asked: {unavailable.Message}");
        }
    }

    private static bool IsUnanswered(Exception e) => e is HttpRequestException or { InnerException: TimeoutException };
}
