using Ballast.Admin.Setup;

namespace Ballast.Admin.Phases;

/// <summary>The manifest of kube-proxy, on a host that runs containers. It comes after the kubelet, whose credentials it uses.</summary>
public sealed class KubeProxyPhase : IPhase
{
    public string Name => HostProxy.Component;

    public string Title => "Start kube-proxy";

    public IEnumerable<string> Writes(PhaseContext context) => IsFor(context) ? [context.Paths.Manifest(HostProxy.Component)] : [];

    public Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        if (!IsFor(context))
            return Task.FromResult(context.Cluster.ProxyDisabled ? "skipped: proxy.disabled is set" : "skipped: pods are hollow here");
        context.Files.KubeProxy();
        return Task.FromResult($"Services, pod routes, network policies{(context.Cluster.DnsDisabled ? "" : ", DNS")}");
    }

    public static bool IsFor(PhaseContext context) => context.Settings.RunsContainers && !context.Cluster.ProxyDisabled;
}
