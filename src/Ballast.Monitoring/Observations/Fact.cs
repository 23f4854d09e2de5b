using System.Text.Json;
using Ballast.Admin;
using Ballast.Admin.Status;
using Ballast.Client;

namespace Ballast.Monitoring.Observations;

/// <summary>Something that was observed, or the reason why it could not be.</summary>
/// <param name="OrNull">Null if it could not be observed.</param>
/// <param name="WhyNot">The reason; empty if it was observed.</param>
internal sealed record Fact<T>(T? OrNull, string WhyNot = "")
    where T : class
{
    public bool TimedOut { get; init; }

    /// <exception cref="NotSeenException">It could not be observed.</exception>
    public T Value => OrNull ?? throw new NotSeenException(WhyNot);
}

/// <summary>A conclusion needs something that could not be observed. The message says what, and why.</summary>
internal sealed class NotSeenException(string message) : Exception(message);

internal static class Fact
{
    /// <summary>Like <see cref="TryAsync"/>, with the timeout of <c>ballast status</c>.</summary>
    public static Task<Fact<T>> AskAsync<T>(string what, Func<CancellationToken, Task<T>> ask, TimeProvider time, CancellationToken cancel)
        where T : class => TryAsync(what, () => Probe.RunAsync(ask, time, cancel));

    /// <summary>Turns the failures of a broken or forbidding cluster into a reason that names <paramref name="what"/>.</summary>
    public static async Task<Fact<T>> TryAsync<T>(string what, Func<Task<T>> read)
        where T : class
    {
        try
        {
            return new(await read());
        }
        catch (TimeoutException)
        {
            return new(null, $"cannot read {what}: no answer in time") { TimedOut = true };
        }
        catch (Exception e) when (IsExpected(e))
        {
            return new(null, $"cannot read {what}: {e.GetBaseException().ApiMessage}");
        }
    }

    /// <summary>Whether the cluster or its files are at fault, as opposed to this program.</summary>
    public static bool IsExpected(Exception e) =>
        e.IsApiFailure
        || e
            is WatchExpiredException
                or WatchFailedException
                or UnauthorizedAccessException
                or JsonException
                or FormatException
                or System.Security.Cryptography.CryptographicException
                or k8s.Exceptions.KubeConfigException
                or k8s.Exceptions.KubernetesClientException
                or ClusterException
                or NotSeenException;
}
