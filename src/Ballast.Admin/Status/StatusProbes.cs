using System.Text.Json;
using Ballast.Client;

namespace Ballast.Admin.Status;

/// <summary>Asks the parts of a cluster, and remembers who did not answer.</summary>
public sealed class StatusProbes(TimeProvider time, CancellationToken cancel)
{
    private readonly List<string> _unanswered = [];

    /// <summary>One sentence each.</summary>
    public IReadOnlyList<string> Unanswered
    {
        get
        {
            lock (_unanswered)
                return [.. _unanswered];
        }
    }

    /// <param name="whom">The target's name in messages: <c>the API</c>.</param>
    /// <param name="otherwise">The fallback result.</param>
    public async Task<T> RunAsync<T>(string whom, Func<CancellationToken, Task<T>> ask, T otherwise)
    {
        try
        {
            return await Probe.RunAsync(ask, time, cancel);
        }
        catch (Exception unavailable) when (unavailable.IsApiFailure || unavailable is JsonException)
        {
            lock (_unanswered)
                _unanswered.Add(
                    unavailable is TimeoutException
                        ? $"{whom} could not be asked in time"
                        : $"{whom} cannot be asked: {unavailable.ApiMessage}"
                );
            return otherwise;
        }
    }
}
