using Ballast.ComponentBase.VirtualAddresses.Elections;
using Ballast.ComponentBase.Waiting;
using Ballast.LoadBalancer.Status;

namespace Ballast.LoadBalancer.VirtualAddresses;

/// <summary>The health of the load balancer on the same host, whichever program it is.</summary>
/// <param name="http">The client for its status.</param>
/// <param name="readyz">Green while it reaches a ready API server.</param>
internal sealed class LocalBalancerProbe(HttpClient http, Uri readyz, TimeProvider time)
{
    /// <summary>Every other tick of the election.</summary>
    private static readonly TimeSpan LeastInterval = TimeSpan.FromMilliseconds(150);

    // It is asked five times a second, and stays green for a whole interval after one lucky check of its own.
    private readonly PromptStreak _streak = new(answers: 20, TimeSpan.FromSeconds(1), time);

    // A real clock would time a question out while this host is paused, and so blame a balancer that had no time to answer.
    private readonly ElectionClock _clock = new(time);

    // Only for a red answer. A balancer that does not answer at all gets no grace.
    private readonly ReadinessGrace _grace = new(time);

    private bool _isReady;
    private bool _wasGreen;
    private volatile bool _hasFaltered;
    private volatile bool _canDepart;
    private long _askedAt;
    private long? _unansweredSince;
    private Task<bool?> _question = Task.FromResult<bool?>(false);

    /// <summary>Whether it is one that sends its clients away when it is stopped, and has not done so yet.</summary>
    public bool CanDepart => _canDepart;

    /// <summary>Whether it has been green without a break: since it started, or for some seconds.</summary>
    public bool IsPrompt() => _streak.IsPrompt || !_hasFaltered;

    /// <summary>To be asked in each tick of the election. Returns the last result without waiting, and starts the next check.</summary>
    public bool IsReady()
    {
        _clock.Advance();
        _grace.Tick();
        if (_question.IsCompleted)
        {
            if (_question.Result is { } isReady)
            {
                _isReady = isReady;
                _unansweredSince = null;
            }
            if (time.GetElapsedTime(_askedAt) >= LeastInterval)
            {
                _askedAt = time.GetTimestamp();
                _unansweredSince ??= _clock.Now;
                _question = AskAsync();
            }
        }
        var hangs = _unansweredSince is { } asked && _clock.Since(asked) >= ElectionClock.Timeout;
        return _isReady && !hangs;
    }

    /// <returns>Whether it is ready; null if the question timed out.</returns>
    internal async Task<bool?> AskAsync()
    {
        try
        {
            using var answer = await http.GetAsync(readyz);
            var departed = answer.Headers.TryGetValues(StatusServer.DepartedHeader, out var values) ? values.First() : null;
            _canDepart = departed == "false";
            _streak.Answered(answer.IsSuccessStatusCode);
            _hasFaltered |= _wasGreen && !answer.IsSuccessStatusCode;
            _wasGreen |= answer.IsSuccessStatusCode;
            if (departed == "true")
                _grace.End();
            else if (answer.IsSuccessStatusCode)
                _grace.Renew();
            return _grace.Lasts;
        }
        catch (Exception unavailable) when (unavailable is HttpRequestException or OperationCanceledException)
        {
            _canDepart = false;
            _streak.Answered(isGood: false);
            if (unavailable is OperationCanceledException)
                return null;
            _wasGreen = _hasFaltered = false; // Its port is closed, so the next answer is another process's.
            return false;
        }
    }
}
