using System.Net;
using System.Security.Cryptography.X509Certificates;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Admin.Tokens;

/// <summary>
/// Discovers a cluster's CA from only an endpoint and a token. It connects anonymously and unverified, accepts only data signed with the
/// token whose CA matches an expected hash, then fetches it again verified by that CA. The token itself is never sent.
/// </summary>
/// <param name="endpoint"><c>HOST:PORT</c>.</param>
/// <param name="token">The token whose signature is trusted.</param>
/// <param name="pins">Hashes of CAs that are expected; empty takes any that the token vouches for.</param>
internal sealed class TokenDiscovery(string endpoint, BootstrapToken token, IReadOnlyList<string> pins, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>By how much the answering server's clock was ahead of this host's, at the last answer.</summary>
    public TimeSpan ClockDifference { get; private set; }

    /// <param name="timeout">The endpoint may be busy, and a new token's signature takes a moment.</param>
    /// <exception cref="ClusterException">No answer in time, or one that cannot be trusted.</exception>
    public async Task<ClusterInfo> RunAsync(TimeSpan timeout, CancellationToken cancel)
    {
        var poll = new Poll(PollEvery, timeout, time);
        while (true)
        {
            string problem;
            try
            {
                return await TryAsync(cancel);
            }
            catch (NotYetException notYet)
            {
                problem = notYet.Message;
            }
            catch (HttpRequestException unreachable)
            {
                problem = unreachable.InnerException?.Message ?? unreachable.Message;
            }
            catch (TaskCanceledException) when (!cancel.IsCancellationRequested)
            {
                problem = "it did not answer within 5 s";
            }
            if (!await poll.NextAsync(cancel))
            {
                throw new ClusterException($"the cluster at {endpoint} could not be discovered {poll.Within}: {problem}")
                {
                    Hint = "check the endpoint, and create a new token on a control plane: ballast token create --print-join-command",
                };
            }
        }
    }

    private async Task<ClusterInfo> TryAsync(CancellationToken cancel)
    {
        var content = await AskAsync(ServerTrust.Any, cancel);
        var found = ClusterInfo.Parse(content);
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(found.CaPem);
        if (pins.Count > 0 && !authorities.Any(ca => pins.Contains(PublicKeyPin.Of(ca))))
        {
            throw new ClusterException(
                $"the CA of the cluster at {endpoint} has the hash {string.Join(", ", authorities.Select(PublicKeyPin.Of))}, which is "
                    + "not the one that was expected"
            )
            {
                Hint =
                    "if the cluster is the right one, run the command that a control plane prints: ballast token create "
                    + "--print-join-command",
            };
        }
        var again = await AskAsync(ServerTrust.Of(authorities), cancel);
        return again == content ? found : throw new NotYetException("it gave two different answers");
    }

    private async Task<string> AskAsync(ServerTrust trust, CancellationToken cancel)
    {
        using var http = new HttpTransport { Trust = trust }.CreateClient(TimeSpan.FromSeconds(5));
        using var answer = await http.GetAsync(
            new Uri($"https://{endpoint}/api/v1/namespaces/{ClusterInfo.Namespace}/configmaps/{ClusterInfo.Name}"),
            cancel
        );
        if (answer.Headers.Date is { } theirs)
            ClockDifference = theirs - time.GetUtcNow();
        if (answer.StatusCode != HttpStatusCode.OK)
            throw new NotYetException($"it answered {(int)answer.StatusCode} when asked for {ClusterInfo.Namespace}/{ClusterInfo.Name}");
        var data = JsonCodec.Api.Deserialize<V1ConfigMap>(await answer.Content.ReadAsStringAsync(cancel))!.Data
            ?? new Dictionary<string, string>();
        if (!data.TryGetValue(ClusterInfo.ContentKey, out var content))
            throw new NotYetException($"{ClusterInfo.Namespace}/{ClusterInfo.Name} holds no kubeconfig");
        if (!data.TryGetValue(ClusterInfo.SignatureKey(token), out var signature))
            throw new NotYetException($"the token {token.Id} is unknown or has expired");
        return ClusterInfo.IsSigned(content, signature, token)
            ? content
            : throw new ClusterException(
                $"the answer of {endpoint} is not signed with the token {token.Id}: either the token is wrong, or another server answers "
                    + "there"
            );
    }

    /// <summary>A transient failure that is worth retrying.</summary>
    private sealed class NotYetException(string message) : Exception(message);
}
