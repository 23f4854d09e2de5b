using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.ApiMachinery.Serialization;
using Ballast.Apply.AddOns;
using Ballast.Apply.Revocations;
using Ballast.Client;
using Ballast.Etcd;
using k8s.Autorest;

namespace Ballast.Apply.Agent;

/// <summary>
/// The part of <c>apply</c> that runs on a host, so that nothing but SSH has to lead there. It reads one request from standard input, and
/// writes the answer. <c>apply</c> uploads its own build for that. Restores and revocations ask the installed one, so their requests
/// must stay compatible.
/// </summary>
public sealed class HostAgent(HostPaths paths, string program, ISteps steps, TimeProvider time) : IAgent
{
    public const string Command = "apply-agent";

    /// <summary>Released builds say it in these words.</summary>
    internal const string UnknownRequest = "only ballast apply of the same build can use this command";

    private static readonly TimeSpan UntilOthersAreDone = TimeSpan.FromMinutes(2);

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
            throw new ClusterException(UnknownRequest, 2);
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
        catch (Exception silent) when (silent is HttpOperationException or HttpRequestException or EtcdException)
        {
            throw new ClusterException($"{(silent is EtcdException ? "etcd" : "the API")} refused or did not answer: {silent.ApiMessage}");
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

[JsonDerivedType(typeof(InspectHost), nameof(InspectHost))]
[JsonDerivedType(typeof(HoldPorts), nameof(HoldPorts))]
[JsonDerivedType(typeof(TryPorts), nameof(TryPorts))]
[JsonDerivedType(typeof(DescribeCluster), nameof(DescribeCluster))]
[JsonDerivedType(typeof(InviteHosts), nameof(InviteHosts))]
[JsonDerivedType(typeof(RevokeToken), nameof(RevokeToken))]
[JsonDerivedType(typeof(IssueKubeconfig), nameof(IssueKubeconfig))]
[JsonDerivedType(typeof(ListHeldCertificates), nameof(ListHeldCertificates))]
[JsonDerivedType(typeof(ListRecordedCertificates), nameof(ListRecordedCertificates))]
[JsonDerivedType(typeof(ListAccess), nameof(ListAccess))]
[JsonDerivedType(typeof(RenewCertificates), nameof(RenewCertificates))]
[JsonDerivedType(typeof(AddRevocations), nameof(AddRevocations))]
[JsonDerivedType(typeof(RevokeFormerNode), nameof(RevokeFormerNode))]
[JsonDerivedType(typeof(AwaitRevocations), nameof(AwaitRevocations))]
[JsonDerivedType(typeof(CheckTurn), nameof(CheckTurn))]
[JsonDerivedType(typeof(DrainNode), nameof(DrainNode))]
[JsonDerivedType(typeof(ResetHost), nameof(ResetHost))]
[JsonDerivedType(typeof(ForgetHost), nameof(ForgetHost))]
[JsonDerivedType(typeof(AddEtcdMember), nameof(AddEtcdMember))]
[JsonDerivedType(typeof(RemoveEtcdMember), nameof(RemoveEtcdMember))]
[JsonDerivedType(typeof(UseEtcdMembers), nameof(UseEtcdMembers))]
[JsonDerivedType(typeof(StoreEtcdMembers), nameof(StoreEtcdMembers))]
[JsonDerivedType(typeof(ReadEtcdKey), nameof(ReadEtcdKey))]
[JsonDerivedType(typeof(WriteEtcdKey), nameof(WriteEtcdKey))]
[JsonDerivedType(typeof(LabelNodes), nameof(LabelNodes))]
[JsonDerivedType(typeof(RecordNodeAddresses), nameof(RecordNodeAddresses))]
[JsonDerivedType(typeof(VerifyKubelets), nameof(VerifyKubelets))]
[JsonDerivedType(typeof(StoreEndpoints), nameof(StoreEndpoints))]
[JsonDerivedType(typeof(UpdateEndpoint), nameof(UpdateEndpoint))]
[JsonDerivedType(typeof(ConfigureBgp), nameof(ConfigureBgp))]
[JsonDerivedType(typeof(StoreBgp), nameof(StoreBgp))]
[JsonDerivedType(typeof(SwitchWireGuard), nameof(SwitchWireGuard))]
[JsonDerivedType(typeof(CompareHost), nameof(CompareHost))]
[JsonDerivedType(typeof(ChangeHost), nameof(ChangeHost))]
[JsonDerivedType(typeof(MoveHost), nameof(MoveHost))]
[JsonDerivedType(typeof(DescribeKeys), nameof(DescribeKeys))]
[JsonDerivedType(typeof(ReadSharedKeys), nameof(ReadSharedKeys))]
[JsonDerivedType(typeof(TakeSharedKeys), nameof(TakeSharedKeys))]
[JsonDerivedType(typeof(CopyFiles), nameof(CopyFiles))]
[JsonDerivedType(typeof(RecordApply), nameof(RecordApply))]
[JsonDerivedType(typeof(ScheduleBackups), nameof(ScheduleBackups))]
[JsonDerivedType(typeof(AwaitBackup), nameof(AwaitBackup))]
[JsonDerivedType(typeof(ConfigureMonitor), nameof(ConfigureMonitor))]
[JsonDerivedType(typeof(CheckAlertmanager), nameof(CheckAlertmanager))]
[JsonDerivedType(typeof(TrustMonitors), nameof(TrustMonitors))]
[JsonDerivedType(typeof(AwaitScrapes), nameof(AwaitScrapes))]
[JsonDerivedType(typeof(CheckEndpoint), nameof(CheckEndpoint))]
[JsonDerivedType(typeof(AdoptRestored), nameof(AdoptRestored))]
[JsonDerivedType(typeof(DescribeStore), nameof(DescribeStore))]
[JsonDerivedType(typeof(CheckChangeLock), nameof(CheckChangeLock))]
[JsonDerivedType(typeof(HoldControlPlane), nameof(HoldControlPlane))]
[JsonDerivedType(typeof(StartControlPlane), nameof(StartControlPlane))]
[JsonDerivedType(typeof(AwaitControlPlane), nameof(AwaitControlPlane))]
[JsonDerivedType(typeof(ReleaseControlPlane), nameof(ReleaseControlPlane))]
[JsonDerivedType(typeof(FetchSnapshot), nameof(FetchSnapshot))]
[JsonDerivedType(typeof(BeginQuarantine), nameof(BeginQuarantine))]
[JsonDerivedType(typeof(ApplyManifests), nameof(ApplyManifests))]
[JsonDerivedType(typeof(ListImageArchives), nameof(ListImageArchives))]
[JsonDerivedType(typeof(ListReleases), nameof(ListReleases))]
[JsonDerivedType(typeof(AwaitIngress), nameof(AwaitIngress))]
[JsonDerivedType(typeof(AwaitPackages), nameof(AwaitPackages))]
[JsonDerivedType(typeof(ListUpdates), nameof(ListUpdates))]
[JsonDerivedType(typeof(InstallUpdates), nameof(InstallUpdates))]
[JsonDerivedType(typeof(SilenceHost), nameof(SilenceHost))]
[JsonDerivedType(typeof(AwaitHost), nameof(AwaitHost))]
[JsonDerivedType(typeof(AwaitHealth), nameof(AwaitHealth))]
internal abstract record Request
{
    /// <summary>For how long the user lets it wait, beside the usual limit for its work.</summary>
    internal virtual TimeSpan Waits => TimeSpan.Zero;

    internal abstract JsonTypeInfo AnswerType { get; }

    internal abstract Task<object> AnswerAsync(HostAgent agent, CancellationToken cancel);
}

/// <summary>A piece of work for a <see cref="HostAgent"/>. Each is safe to repeat.</summary>
internal abstract record Request<TAnswer> : Request
    where TAnswer : notnull
{
    internal sealed override JsonTypeInfo AnswerType => JsonCodec.Default.TypeInfo<TAnswer>();

    internal sealed override async Task<object> AnswerAsync(HostAgent agent, CancellationToken cancel) => await RunAsync(agent, cancel);

    protected abstract Task<TAnswer> RunAsync(HostAgent agent, CancellationToken cancel);
}
