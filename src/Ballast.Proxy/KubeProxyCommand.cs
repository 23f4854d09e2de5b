using System.CommandLine;
using System.Net.Sockets;
using Ballast.Client;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Http;
using Ballast.Proxy.ApiServers;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.LoadBalancers;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.Peers;
using Ballast.Proxy.Policies;
using Ballast.Proxy.Services;
using Ballast.Proxy.WireGuard;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy;

/// <summary><c>ballast kube-proxy</c>.</summary>
public static class KubeProxyCommand
{
    public static Command Create() =>
        ComponentCommand.Create("kube-proxy", "Runs a node's network: Services, routes to pods, network policies and DNS.", set =>
        {
            var flags = new ProxyFlags(set);
            return async (context, cancel) =>
            {
                var tools = new NetworkTools();
                var log = context.Logs.CreateLogger<KubeProxy>();
                if (flags.CheckKernel.Value)
                    (await KernelSetup.CheckAsync(tools, cancel)).ForEach(Console.WriteLine);
                else
                    await (flags.Cleanup.Value ? CleanUpAsync(tools, log, cancel) : RunAsync(flags, tools, context, cancel));
                return 0;
            };
        });

    /// <summary>Reports to its file what kube-proxy would say of a KubeProxyConfiguration.</summary>
    public static void Check(ConfigurationField document) => _ = KubeProxyConfiguration.Read(document);

    private static async Task RunAsync(ProxyFlags flags, NetworkTools tools, ComponentContext context, CancellationToken cancel)
    {
        var options = flags.Options();
        var log = context.Logs.CreateLogger<KubeProxy>();
        foreach (var warning in flags.Warnings)
            log.LogWarning("{Warning}", warning);
        HttpTransport.DisableWindowSizing();
        using var client = Connect(flags.Kubeconfig.Value);
        foreach (var lack in await KernelSetup.CheckAsync(tools, cancel))
            log.LogWarning("{Warning}", lack);
        options = options with { NftHasIntegerKeys = await KernelSetup.HasIntegerKeysAsync(tools, cancel) };
        var probes = NodeProbes.OnNetwork(() => new(SocketType.Stream, ProtocolType.Tcp), context.Time);
        await new KubeProxy(options, client, tools, probes, context).RunAsync(cancel);
    }

    private static ApiClient Connect(string kubeconfig)
    {
        if (kubeconfig.Length == 0)
            return ClientFactory.InCluster("kube-proxy")
                ?? throw new UsageException(
                    "--kubeconfig is required outside a pod, for example --kubeconfig=/etc/kubernetes/kubelet.conf"
                );
        return ClientFactory.ForNode("kubeconfig", kubeconfig, "kube-proxy", ConnectionSettings.KubeProxy);
    }

    internal static async Task CleanUpAsync(NetworkTools tools, ILogger log, CancellationToken cancel)
    {
        try
        {
            await PoolAddresses.CleanUpAsync(tools, log, cancel);
            await new NftTable(ServiceRules.Table, tools).DeleteAsync(cancel);
            await new NftTable(PolicyRules.Table, tools).DeleteAsync(cancel);
            await new NftTable(ConnectionResets.Table, tools).DeleteAsync(cancel);
            await ForwardPolicy.RemoveAsync(tools, cancel);
            await RouteTable.SetAsync(tools, [], WireGuardDevice.Prefix, cancel);
            var underlay = await Underlay.ReadAsync(tools, cancel);
            await Tunnel.RemoveAsync(underlay, tools, cancel);
            await MarkRouting.RemoveAsync(tools, cancel);
            await new WireGuardDevice(tools, TimeProvider.System, log).RemoveAsync(underlay, cancel);
            await new NftTable(TunnelRules.Table, tools).DeleteAsync(cancel);
        }
        catch (KernelException failure)
        {
            throw new UsageException($"the rules and routes cannot be removed: {failure.Message}");
        }
    }
}
