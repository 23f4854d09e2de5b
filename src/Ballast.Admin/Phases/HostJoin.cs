using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Setup;
using Ballast.Admin.Tokens;
using Ballast.Client;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Admin.Phases;

/// <summary>
/// Joins this machine to a cluster, given an endpoint and a token: discovers the cluster, then runs the phases of its role.
/// </summary>
public sealed class HostJoin(Host host, string program, ISteps steps, TimeProvider time)
{
    /// <summary>A certificate is valid from five minutes before it is signed: a clock further behind would not take it.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(1);

    /// <param name="join">The requested configuration, including the endpoint and token.</param>
    /// <param name="dryRun">Lists what would be written, and writes nothing.</param>
    /// <param name="timeout">How long each wait may take.</param>
    /// <param name="cancel">Cancels the operation; a later join resumes.</param>
    public async Task RunAsync(JoinConfiguration join, bool dryRun, TimeSpan timeout, CancellationToken cancel)
    {
        HostOwnership.RefuseForeign(host.Paths);
        foreach (var warning in join.Warnings)
            steps.Warn(warning);
        var token = BootstrapToken.Parse(join.Token);
        if (join.Cluster is null && join.CaCertHashes.Count == 0 && !join.UnsafeSkipCAVerification)
        {
            throw new ClusterException(
                "--discovery-token-ca-cert-hash is missing: without it this host would trust any cluster that knows the token",
                2
            )
            {
                Hint =
                    "run the command that a control plane prints: ballast token create --print-join-command; or trust it anyway: "
                    + "--discovery-token-unsafe-skip-ca-verification",
            };
        }
        RefuseOtherRole(join);
        var earlier = JoiningIdentity.EarlierOn(host.Paths);
        // Unless it is told to, a host that has joined leaves its address only if the machine has lost that.
        var stays = earlier is not null && join.Host.AdvertiseAddress is null && AddressChange.IsOfThisMachine(earlier.Address);
        var self = stays ? host with { Address = earlier!.Address } : host;
        ClusterInfo info = null!;
        ClusterConfiguration cluster = null!;
        await steps.RunAsync(
            "Discover the cluster",
            async cancelled =>
            {
                var discovery = new TokenDiscovery(
                    join.Endpoint,
                    BootstrapToken.Parse(join.DiscoveryToken ?? join.Token),
                    [.. join.CaCertHashes.Select(PublicKeyPin.Check)],
                    time
                );
                info = join.Cluster ?? await discovery.RunAsync(timeout, cancelled);
                RefuseWrongClock(discovery.ClockDifference, join.Host);
                using var api = TokenClient.Create(info, token);
                cluster = await ConfigurationAsync(api, cancelled);
                join.CheckPort(cluster, steps);
                if (join.Witness && cluster.ExternalEtcd is not null)
                    throw new ClusterException("this cluster's etcd is external, and a witness joins the members on control planes", 2)
                    {
                        Hint = "add a member to that etcd instead: ballast etcd init --join URL",
                    };
                await RefuseRotationAsync(api, cancelled);
                await new JoiningIdentity(self, join.Host, steps).CheckAsync(api, info, cancelled);
                return info.Server;
            },
            cancel
        );
        if (!dryRun && earlier is not null && !earlier.Address.Equals(self.Address))
            await new AddressChange(earlier, steps, time).RunAsync(self.Address, cancel);
        var settings = join.Witness
            ? join.Host.WithoutPods()
            : await new MachineRuntime(host.Paths, steps).DecideAsync(join.Host, startsKubelet: !dryRun, cancel);
        using var context = new PhaseContext(cluster, self, settings, program, steps, time)
        {
            IsControlPlane = join.ControlPlane && !join.Witness,
            IsNode = !join.Witness,
            HasEtcd = (join.ControlPlane || join.Witness) && cluster.ExternalEtcd is null,
            Timeout = timeout,
            CertificateKey = join.CertificateKey.Length == 0 ? null : CertificateKey.Parse(join.CertificateKey),
            JoinToken = token,
            Discovered = info,
        };
        var phases =
            join.Witness ? HostPhases.JoinWitness
            : join.ControlPlane ? HostPhases.JoinControlPlane
            : HostPhases.JoinWorker;
        if (dryRun)
            HostPhases.List(phases, context);
        else
            await HostPhases.RunAsync(phases, context, cancel);
    }

    private void RefuseOtherRole(JoinConfiguration join)
    {
        var role =
            host.Paths.IsExternalEtcd ? "a member of an external etcd"
            : host.Paths.IsWitness && !join.Witness ? "a witness"
            : join.Witness && HostIdentity.NodeName(host.Paths) is not null ? "a node"
            : null;
        if (role is not null)
            throw new ClusterException($"this host is {role}, and cannot join in another role", 2)
            {
                Hint = $"take it out first: {ResetAdvice.For(host.Paths)}",
            };
    }

    private void RefuseWrongClock(TimeSpan ahead, HostConfiguration settings)
    {
        if (ahead.Duration() < ClockTolerance)
            return;
        var sentence =
            $"this host's clock is {ahead.Duration().TotalSeconds:0} s {(ahead > TimeSpan.Zero ? "behind" : "ahead of")} the cluster's: "
            + "certificate and lease checks would be unreliable";
        if (!settings.IgnorePreflightErrors.Any(e => e is "Clock" or "all"))
            throw new ClusterException($"[Clock] {sentence}") { Hint = "set it, and keep it in sync with chrony or systemd-timesyncd" };
        steps.Warn($"[Clock] {sentence}");
    }

    private static async Task RefuseRotationAsync(ApiClient api, CancellationToken cancel)
    {
        if (await new RotationRecord(api).FindAsync(cancel) is not null)
            throw new ClusterException("the CAs of the cluster are being replaced, and a host that joined now would miss a part of it")
            {
                Hint =
                    "finish that first, with ballast certs rotate-ca on each host; then create a new join command: ballast token create "
                    + "--print-join-command",
            };
    }

    private static async Task<ClusterConfiguration> ConfigurationAsync(ApiClient api, CancellationToken cancel)
    {
        try
        {
            var map = await api.Resources<V1ConfigMap>().GetAsync("kube-system", ClusterObjects.ConfigurationName, cancel);
            return ClusterObjects.ConfigurationIn(map);
        }
        catch (HttpOperationException refused)
        {
            throw new ClusterException($"this token does not allow reading the cluster's configuration: {refused.StatusMessage}")
            {
                Hint = "create a token for joining on a control plane: ballast token create --print-join-command",
            };
        }
    }
}
