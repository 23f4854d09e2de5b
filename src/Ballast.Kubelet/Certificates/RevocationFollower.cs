using System.Text.Json;
using Ballast.Client;
using Ballast.ComponentBase.Revocations;
using Ballast.ComponentBase.Waiting;
using k8s.Autorest;

namespace Ballast.Kubelet.Certificates;

/// <summary>Brings the cluster's revocations to this kubelet, and onto its host's disk.</summary>
internal sealed class RevocationFollower(ApiClient api, RevocationList revocations, TimeProvider time, ILogger logger)
{
    private static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2));

    /// <summary>Upstream's API servers and older ones have no revocations.</summary>
    private static readonly Backoff WhenRefused = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    /// <summary>Gets all of them, whenever the API has told of more.</summary>
    public Action<RevocationSet>? Changed { get; init; }

    public async Task RunAsync(CancellationToken stop)
    {
        for (var failures = 1; ; failures++)
        {
            var began = time.GetTimestamp();
            var backoff = Retries;
            try
            {
                await FollowAsync(stop);
            }
            catch (Exception e) when (e.IsApiFailure || e is JsonException or OperationCanceledException)
            {
                logger.LogDebug("Cannot follow the revoked certificates, will retry: {Error}", e.ApiMessage);
                backoff = e is HttpOperationException { Code: 401 or 403 or 404 } ? WhenRefused : Retries;
            }
            failures = time.GetElapsedTime(began) > TimeSpan.FromSeconds(10) ? 1 : failures;
            await Task.Delay(backoff.After(failures, Random.Shared), time, stop);
        }
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        using var response = await api.GetRawAsync(
            $"{RevocationApi.Revocations[1..]}?{RevocationApi.Follow}={revocations.Current.Digest}",
            stop
        );
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(stop));
        while (await lines.ReadLineAsync(stop) is { } line)
        {
            revocations.Add(RevocationApi.ParseEntries(line));
            Changed?.Invoke(revocations.Current);
            revocations.Save();
        }
    }
}
