using System.Security.Cryptography;
using Ballast.Admin.Jobs;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.LeaderElection;
using Ballast.Client.Remediation;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Admin.SelfRepair;

/// <summary>Asks the API, on a host that has an administrator's kubeconfig. It holds no connection between two requests.</summary>
internal sealed class ApiPermits(Func<ApiClient> connect, TimeProvider time, ILogger logger) : IPermits
{
    public const string Component = "etcd-self-repair";

    /// <summary>Each refusal is an event, and takes the lock from a person who wants to step in.</summary>
    private static readonly TimeSpan AfterRateLimit = TimeSpan.FromMinutes(5);

    private readonly Dictionary<string, long> _limited = [];

    public async Task RequireEnabledAsync(CancellationToken cancel)
    {
        using var api = connect();
        if ((await ClusterObjects.CachedConfigurationAsync(api, cancel)).EtcdSelfRepair == false)
            throw new ClusterException("etcdSelfRepair is off") { Hint = "turn it on, or do the job yourself: ballast etcd --help" };
        var log = RemediationLog.In((await api.Resources<V1ConfigMap>().ListCachedAsync(RemediationLog.Scope, cancel)).FirstOrDefault());
        if (log.PauseAt(time.GetUtcNow()) is not null)
            throw Paused();
    }

    public async Task RunAsync(PermitRequest request, Func<CancellationToken, Task> work, CancellationToken cancel)
    {
        await RequireEnabledAsync(cancel);
        if (!request.IsResumed && _limited.TryGetValue(request.Kind, out var at) && time.GetElapsedTime(at) < AfterRateLimit)
            throw RateLimited(request);
        using var api = connect();
        // A repair waits for no job: it makes the quorum whole, and the jobs stop by themselves while it is not.
        if (request.Kind == RemediationKind.EtcdDefragmentation.Name)
            await JobTurn.HoldAsync(
                api,
                request.Kind,
                request.Host,
                TimeSpan.Zero,
                time,
                _ => LockedAsync(api, request, work, cancel),
                cancel
            );
        else
            await LockedAsync(api, request, work, cancel);
    }

    private async Task LockedAsync(ApiClient api, PermitRequest request, Func<CancellationToken, Task> work, CancellationToken cancel)
    {
        // It names no process: the kubelet lives on, so a lock that it could not give back would never pass for abandoned.
        var holder = $"the kubelet ({request.Kind} of {request.Host}, {RandomNumberGenerator.GetHexString(8, lowercase: true)})";
        await new ChangeLock(new LeaseLock(api, "kube-system", ChangeLock.LeaseName, holder), new LoggedSteps(logger), time).RunAsync(
            async (_, token) =>
            {
                if (!request.IsResumed)
                    await PassGateAsync(api, request, token);
                await work(token);
                return true;
            },
            cancel
        );
    }

    private async Task PassGateAsync(ApiClient api, PermitRequest request, CancellationToken cancel)
    {
        var kind = RemediationKind.All.Single(known => known.Name == request.Kind);
        await using var events = new EventRecorder(api, Component, request.Host, time, logger);
        var node = new V1ObjectReference
        {
            ApiVersion = "v1",
            Kind = "Node",
            Name = request.Host,
            Uid = request.Host,
        };
        switch (await new RemediationGate(api, events, time).TryBeginAsync(kind, node, request.Reason, cancel))
        {
            case RemediationDecision.Paused:
                throw Paused();
            case RemediationDecision.RateLimited:
                _limited[request.Kind] = time.GetTimestamp();
                throw RateLimited(request);
        }
    }

    private static ClusterException Paused() => new("remediation is paused") { Hint = "ballast remediation resume" };

    private static ClusterException RateLimited(PermitRequest request) =>
        new($"{request.Kind} has reached its rate limit") { Hint = "ballast remediation list" };
}
