using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;
using Ballast.Admin.Tokens;
using Ballast.ComponentBase;

namespace Ballast.Admin.Phases;

/// <summary>Makes this machine the first control plane of a cluster.</summary>
public sealed class HostInit(Host host, string program, ISteps steps, TimeProvider time)
{
    /// <param name="init">The requested configuration.</param>
    /// <param name="certificateKey">Encrypts the uploaded certificates; null uploads none.</param>
    /// <param name="only">The one phase to run; null for all but the skipped ones.</param>
    /// <param name="dryRun">Lists what would be written, and writes nothing.</param>
    /// <param name="timeout">How long each wait may take.</param>
    /// <param name="cancel">Cancels the operation; a later init continues from there.</param>
    public async Task RunAsync(
        InitConfiguration init,
        CertificateKey? certificateKey,
        string? only,
        bool dryRun,
        TimeSpan timeout,
        CancellationToken cancel
    )
    {
        HostOwnership.RefuseForeign(host.Paths);
        foreach (var warning in init.Warnings)
            steps.Warn(warning);
        IReadOnlyList<IPhase> phases = only is null
            ? HostPhases.Without(HostPhases.Init, init.SkipPhases)
            : [HostPhases.Find(HostPhases.Init, only)];
        var cluster = Ipv6Ranges.For(host, AddonPhase.Without(init.SkipPhases, init.Cluster), steps).WithDefaultsOfNew(init.Host);
        // A host that is set up again keeps its version, whichever build does it.
        cluster = cluster with
        {
            KubernetesVersion = cluster.KubernetesVersion ?? ManifestVersion.On(host.Paths) ?? KubernetesVersion.Latest,
        };
        var startsKubelet = !dryRun && phases.Any(p => p is KubeletStartPhase);
        var settings = await new MachineRuntime(host.Paths, steps).DecideAsync(init.Host, startsKubelet, cancel);
        using var context = new PhaseContext(cluster, host, settings, program, steps, time)
        {
            HasOnlyDefaults = !init.IsOfFile,
            Timeout = timeout,
            Tokens = init.Tokens,
            CertificateKey = certificateKey,
        };

        if (init.EncryptSecrets && !dryRun)
            EncryptionKeys.Ensure(host.Paths);
        if (dryRun)
            HostPhases.List(phases, context);
        else
            await HostPhases.RunAsync(phases, context, cancel);
    }
}
