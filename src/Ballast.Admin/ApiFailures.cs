using Ballast.Client;

namespace Ballast.Admin;

/// <summary>Turns API errors and timeouts into one-sentence messages.</summary>
public static class ApiFailures
{
    /// <exception cref="ClusterException">The request was rejected or got no response.</exception>
    public static async Task<T> TranslateAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception refused) when (refused.IsHttpFailure)
        {
            throw new ClusterException($"the API refused the request or did not answer: {refused.ApiMessage}")
            {
                Hint = "finished steps are kept: run the same command again when the endpoint answers",
            };
        }
    }
}
