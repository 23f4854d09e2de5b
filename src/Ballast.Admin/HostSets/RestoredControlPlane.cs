using System.Net;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.HostSets;

/// <summary>The local control plane, while it gets other data, keys or addresses.</summary>
public sealed class RestoredControlPlane(Host host, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>The kubelet is first, because it would start the others again.</summary>
    private static readonly string[] Components =
    [
        "kubelet",
        BackupSettings.Component,
        "kube-scheduler",
        "kube-controller-manager",
        "kube-apiserver",
    ];

    private HostPaths Paths => host.Paths;

    private string Kubeconfig => Paths.Kubeconfig("admin.conf");

    /// <summary>Stops all that serves the old state or acts on it. Containers and their network keep running.</summary>
    public async Task StopAsync(CancellationToken cancel)
    {
        if (SystemdUnit.IsUsedOn(Paths))
            Systemctl.MustRun("stop", "kubelet");
        foreach (var component in Components)
            await new HostProcesses(Paths).StopDaemonAsync(component, Grace, time, cancel);
    }

    public async Task ReadyAsync(ISteps steps, CancellationToken cancel)
    {
        await steps.RunAsync(
            "Wait for the API server",
            async token =>
            {
                await AwaitApiServerAsync(token);
                return "";
            },
            cancel
        );
        // The restored state may know nothing of this node, or not that it is a control plane.
        await steps.RunAsync(
            "Mark the node as a control plane",
            token =>
                ApiFailures.TranslateAsync(async () =>
                {
                    using var api = ClientFactory.Create(Kubeconfig, "ballast");
                    await ClusterObjects.MarkControlPlaneAsync(api, host.Name, Timeout, time, token);
                    return "";
                }),
            cancel
        );
    }

    internal async Task AwaitApiServerAsync(CancellationToken cancel)
    {
        using var http = Readyz.TrustingClient(Paths.Pki("ca.crt"));
        var readyz = new Uri($"https://{new IPEndPoint(host.Address, ApiServerPort.On(host.Paths))}/readyz");
        if (!await new Poll(PollEvery, Timeout, time).UntilAsync(() => Readyz.AnswersAsync(http, readyz, cancel), cancel))
            throw new ClusterException($"the API server of {host.Name} is not ready after {Timeout.TotalSeconds:0} s")
            {
                Hint = $"check its log below {Paths.Logs}/pods, and {Paths.LogHint("kubelet")}",
            };
    }
}
