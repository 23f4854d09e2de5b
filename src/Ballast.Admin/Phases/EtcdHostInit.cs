using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Phases;

/// <summary>Makes this machine a host of an external etcd: its first member, or a further one. It needs no API.</summary>
public sealed class EtcdHostInit(Host host, string program, ISteps steps, TimeProvider time)
{
    private static readonly string[] Authority = ["etcd/ca.crt", "etcd/ca.key"];

    /// <param name="init">Of its ClusterConfiguration, <c>etcd.local</c> and <c>encryptionAlgorithm</c> count.</param>
    /// <param name="members">The client URLs of members that run; none for the first.</param>
    /// <param name="dryRun">Lists what would be written, and writes nothing.</param>
    /// <param name="timeout">How long each wait may take.</param>
    /// <param name="cancel">Cancels the operation; a later run continues.</param>
    public async Task RunAsync(InitConfiguration init, IReadOnlyList<Uri> members, bool dryRun, TimeSpan timeout, CancellationToken cancel)
    {
        HostOwnership.RefuseForeign(host.Paths);
        foreach (var warning in init.Warnings)
            steps.Warn(warning);
        Check(init, members);
        var cluster = init.Cluster with { ControlPlaneEndpoint = host.Address.WithPort(ClusterConfiguration.DefaultPort) };
        using var context = new PhaseContext(cluster, host, init.Host.WithoutPods(), program, steps, time)
        {
            IsControlPlane = false,
            IsNode = false,
            ExternalMembers = members,
            Timeout = timeout,
        };
        var keep = new Subphase(
            "keep-config",
            "Keep the configuration for upgrades",
            c => [c.Paths.EtcdHostConfiguration],
            c => AtomicFile.Write(c.Paths.EtcdHostConfiguration, cluster.Render(), AtomicFile.Secret)
        );
        IPhase[] phases =
        [
            new PreflightPhase(),
            keep,
            new CertsPhase(),
            .. members.Count == 0 ? [new EtcdPhase()] : new IPhase[] { new CheckEtcdPhase() },
            new KubeletStartPhase(),
            .. members.Count == 0 ? [new WaitEtcdPhase()] : new IPhase[] { new EtcdJoinPhase() },
        ];
        if (dryRun)
            HostPhases.List(phases, context);
        else
            await HostPhases.RunAsync(phases, context, cancel);
    }

    private void Check(InitConfiguration init, IReadOnlyList<Uri> members)
    {
        if (init.Cluster.ExternalEtcd is not null)
            throw new ClusterException("etcd.external is for the control planes: describe this host's member in etcd.local", 2);
        if (host.Paths.IsWitness || HostIdentity.NodeName(host.Paths) is not null)
            throw new ClusterException("this host is a node or a witness already", 2)
            {
                Hint = $"take it out first: {ResetAdvice.For(host.Paths)}",
            };
        if (members.Count > 0 && Authority.Select(host.Paths.Pki).FirstOrDefault(file => !File.Exists(file)) is { } missing)
            throw new ClusterException($"{missing} is missing: all members need the same CA", 2)
            {
                Hint = "copy ca.crt and ca.key from /etc/kubernetes/pki/etcd of the first member",
            };
    }
}
