namespace Ballast.LoadBalancer.VirtualAddresses;

/// <summary>The load balancer on the same host, of any implementation, as seen through its status endpoint.</summary>
/// <param name="http">Its client.</param>
/// <param name="readyz">Green while it leads to an API server.</param>
internal sealed class BalancerBeside(HttpClient http, Uri readyz)
{
    private bool _isReady;
    private Task<bool> _question = Task.FromResult(false);

    /// <summary>The last known state. Does not block, and starts a new check.</summary>
    public bool IsReady()
    {
        if (_question.IsCompleted)
        {
            _isReady = _question.Result;
            _question = AskAsync();
        }
        return _isReady;
    }

    private async Task<bool> AskAsync()
    {
        try
        {
            using var answer = await http.GetAsync(readyz);
            return answer.IsSuccessStatusCode;
        }
        catch (Exception silent) when (silent is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }
}
