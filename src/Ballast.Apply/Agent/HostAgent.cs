using System.Text.Json;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.ApiMachinery.Serialization;
using Ballast.Apply.AddOns;
using Ballast.Client;
using Ballast.Etcd;

namespace Ballast.Apply.Agent;

/// <summary>
/// The part of <c>apply</c> that runs on a host, so that nothing but SSH has to lead there. It reads one request from standard input, and
/// writes the answer. <c>apply</c> uploads its own build for that. Restores and revocations ask the installed one, so their requests
/// must stay compatible.
/// </summary>
public sealed class HostAgent(HostPaths paths, string program, ISteps steps, TimeProvider time) : IAgent
{
    public const string Command = "apply-agent";

    private static readonly TimeSpan UntilOthersAreDone = TimeSpan.FromMinutes(2);

    /// <summary>Empty for an agent that only answers over SSH.</summary>
    public string Name { get; init; } = "";

    public bool IsControlPlane => HostIdentity.IsControlPlane(paths);

    public string AuthoritiesRoot { get; init; } = paths.Root;

    public HostPaths Paths => paths;

    /// <summary>Full path of the executable.</summary>
    public string Program => program;

    public ISteps Steps => steps;

    public TimeProvider Time => time;

    /// <summary>Only the requests about images need it.</summary>
    public IComponents? Components { get; init; }

    /// <summary>An administrator's kubeconfig to use in place of the host's own, whose endpoint need not answer on <c>up</c>.</summary>
    internal string? Kubeconfig { get; init; }

    /// <exception cref="ClusterException">The request failed.</exception>
    public async Task AnswerAsync(Stream input, Stream output, CancellationToken cancel)
    {
        try
        {
            var request = await JsonSerializer.DeserializeAsync(input, JsonCodec.Default.TypeInfo<Request>(), cancel)
                ?? throw new JsonException();
            await JsonSerializer.SerializeAsync(output, await RunAsync(request, cancel), request.AnswerType, cancel);
        }
        catch (Exception other) when (other is JsonException or NotSupportedException)
        {
            // Releases up to 0.12.0 go by these very words.
            throw new ClusterException("only ballast apply of the same build can use this command", 2)
            {
                Code = MessageCodes.UnknownRequest,
            };
        }
    }

    async Task<TAnswer> IAgent.AskAsync<TAnswer>(Request<TAnswer> request, CancellationToken cancel) =>
        (TAnswer)await RunAsync(request, cancel);

    private async Task<object> RunAsync(Request request, CancellationToken cancel)
    {
        HostOwnership.RefuseForeign(paths);
        try
        {
            return await request.AnswerAsync(this, cancel);
        }
        catch (Exception unavailable) when (unavailable.IsHttpFailure || unavailable is EtcdException)
        {
            throw new ClusterException(
                $"{(unavailable is EtcdException ? "etcd" : "the API")} refused or did not answer: {unavailable.ApiMessage}"
            );
        }
        catch (Exception late) when (late is OperationCanceledException or TimeoutException && !cancel.IsCancellationRequested)
        {
            throw new ClusterException("the cluster did not answer in time");
        }
    }

    internal string AdminKubeconfig => Kubeconfig ?? paths.Kubeconfig("admin.conf");

    /// <param name="kubeconfig">Null for the way of <see cref="Api"/>.</param>
    internal Task<bool> WithChangeLockAsync(Func<CancellationToken, Task> work, CancellationToken cancel, string? kubeconfig = null) =>
        ChangeLock.HoldAsync(
            kubeconfig ?? DirectKubeconfig,
            "ballast apply",
            steps,
            time,
            async (_, token) =>
            {
                await work(token);
                return true;
            },
            cancel,
            UntilOthersAreDone
        );

    /// <summary>The API as this control plane's administrator.</summary>
    internal ApiClient Api() => ClientFactory.Create(DirectKubeconfig, "ballast");

    /// <summary>It leads past the endpoint, where the host has a way of its own.</summary>
    internal string DirectKubeconfig =>
        Kubeconfig ?? paths.Kubeconfig(File.Exists(paths.Kubeconfig("super-admin.conf")) ? "super-admin.conf" : "admin.conf");
}
