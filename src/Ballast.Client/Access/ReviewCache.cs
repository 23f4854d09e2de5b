using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Caching;
using Ballast.ComponentBase.Serving;
using k8s;
using k8s.Models;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Ballast.Client.Access;

/// <summary>Sends reviews to the API server and caches its answers. Safe for concurrent use.</summary>
/// <remarks>If the API server cannot be asked, calls throw a <see cref="RequestRefusedException"/>.</remarks>
internal sealed class ReviewCache<T>(ApiClient api, Func<T, bool> isGranted, Func<T, TimeSpan> lifetime, TimeProvider time, ILogger logger)
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    // Anyone who reaches the port can send tokens. That must not crowd out the component's own requests.
    private const int MostInFlight = 8;

    // Apart, so that refusals cannot crowd out grants.
    private readonly ExpiringCache<T> _granted = new(1024, time);
    private readonly ExpiringCache<T> _refused = new(1024, time);
    private int _inFlight;

    /// <summary>Only the part of the answer that <paramref name="keep"/> returns stays in memory.</summary>
    public async Task<T> AskAsync(T review, Func<T, T> keep)
    {
        var key = JsonCodec.Api.Serialize(review);
        var wasGranted = _granted.TryGetLast(key, out var known, out var isExpired);
        if ((wasGranted && !isExpired) || _refused.TryGet(key, out known))
            return known!;
        // A flood of unauthenticated requests must not lock out those who were let in before.
        var limit = wasGranted ? 2 * MostInFlight : MostInFlight;
        try
        {
            if (Interlocked.Increment(ref _inFlight) > limit)
                throw new RequestRefusedException(StatusCodes.Status429TooManyRequests, "Too many requests, please try again later.");
            using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(10), time);
            var answer = keep(await api.Resources<T>().CreateAsync(review, deadline.Token));
            var (into, outOf) = isGranted(answer) ? (_granted, _refused) : (_refused, _granted);
            outOf.Remove(key);
            into.Set(key, answer, lifetime(answer));
            return answer;
        }
        catch (Exception e) when (e.IsApiFailure || e is OperationCanceledException)
        {
            logger.LogWarning("Unable to review a request: {Error}", e.ApiMessage);
            throw new RequestRefusedException(StatusCodes.Status503ServiceUnavailable, "the API server cannot review this request");
        }
        finally
        {
            Interlocked.Decrement(ref _inFlight);
        }
    }
}
