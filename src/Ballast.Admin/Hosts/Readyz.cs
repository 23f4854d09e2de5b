using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Http;

namespace Ballast.Admin.Hosts;

/// <summary>Whether an API server is ready, asked without credentials.</summary>
public static class Readyz
{
    /// <summary>A client that trusts the cluster's CA and nothing else, and gives up on a server that hangs.</summary>
    public static HttpClient TrustingClient(string caFile)
    {
        var roots = new X509Certificate2Collection();
        roots.ImportFromPemFile(caFile);
        // Callers poll, and a handshake for each poll would slow down the server that they wait for.
        var transport = new HttpTransport { Trust = ServerTrust.Of(roots), ConnectionLifetime = TimeSpan.FromSeconds(2) };
        return transport.CreateClient(TimeSpan.FromSeconds(2));
    }

    /// <summary>The API server at an address answers /readyz.</summary>
    public static Task<bool> AnswersAsync(HttpClient http, string address, CancellationToken cancel) =>
        AnswersAsync(http, new Uri($"https://{address.WithPort(6443)}/readyz"), cancel);

    /// <summary>Whether the given URL responds successfully.</summary>
    public static async Task<bool> AnswersAsync(HttpClient http, Uri readyz, CancellationToken cancel) =>
        await ProblemAsync(http, readyz, cancel) is null;

    /// <summary>Why the given URL does not respond successfully; null if it does.</summary>
    public static async Task<string?> ProblemAsync(HttpClient http, Uri readyz, CancellationToken cancel)
    {
        try
        {
            using var answer = await http.GetAsync(readyz, cancel);
            return answer.IsSuccessStatusCode ? null : $"/readyz answers {(int)answer.StatusCode}";
        }
        catch (HttpRequestException unreachable)
        {
            return unreachable.InnerException?.Message ?? unreachable.Message;
        }
        catch (TaskCanceledException) when (!cancel.IsCancellationRequested)
        {
            return $"it did not answer within {http.Timeout.TotalSeconds} s";
        }
    }
}
