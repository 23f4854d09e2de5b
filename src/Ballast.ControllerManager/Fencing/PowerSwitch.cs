using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Fencing;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Processes;
using Ballast.ControllerManager.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.Fencing;

/// <summary>
/// Fences a node by the administrator's command or webhook. Both get only its name: a node can choose its own addresses and labels, and
/// must not be able to have another machine powered off.
/// </summary>
internal sealed class PowerSwitch(ControllerContext context, NodeAccess access, LeaseObserver leases, OutOfService service)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(10);

    /// <summary>Only when the node is dead, or when the limits of its zone allow that its pods are evicted.</summary>
    public bool IsDue(V1Node node, SeenLease lease) =>
        IsBeingEvicted(node) && context.Time.GetElapsedTime(lease.Seen) + lease.Age > lease.Period;

    public async Task FenceAsync(V1Node node, SeenLease lease, FencingSettings settings, CancellationToken cancel)
    {
        if (!await leases.IsUnchangedAsync(node.Name(), lease, cancel))
            return;
        if (!await service.MayBeginAsync(node, "it is unreachable, and is powered off", cancel))
            return;
        if (await PowerOffAsync(node.Name(), settings, cancel) is { } failure)
        {
            context.Events.Event(node, EventType.Warning, "PowerOffFailed", $"Node {node.Name()} is not fenced: {failure}");
            await Task.Delay(AfterFailure, context.Time, cancel);
            return;
        }
        await Retry.OnConflictAsync(
            async token =>
            {
                var now = await service.ReadAsync(node, token);
                // Somebody may have switched it on again.
                if (now.Uid() == node.Uid() && now.IsUnknown)
                    await service.BeginAsync(now, FencingMarks.PoweredOff, token);
                return now;
            },
            cancel
        );
    }

    private static bool IsBeingEvicted(V1Node node) =>
        node.IsDead || (node.IsBlamed && node.NoExecuteTaints.Any(taint => taint.Key == Taints.Unreachable));

    /// <returns>Why it has failed; null if the machine is off.</returns>
    private async Task<string?> PowerOffAsync(string node, FencingSettings settings, CancellationToken cancel)
    {
        try
        {
            if (settings.Command is null)
                return await CallAsync(settings.Webhook!, node, cancel);

            var program = new ProcessSpec(Path.Combine(access.FencingFolder, settings.Command), node) { Timeout = Timeout };
            var result = await program.RunAsync(cancel);
            return result.Failure;
        }
        catch (Exception e) when (e is IOException or HttpRequestException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            return e.GetBaseException().Message;
        }
    }

    /// <summary>The webhook knows the caller by its certificate. Only 200 and 204 count: 202 would mean that it is not off yet.</summary>
    private async Task<string?> CallAsync(Uri webhook, string node, CancellationToken cancel)
    {
        var authority = Path.Combine(access.FencingFolder, "webhook-ca.crt");
        using var http = new HttpTransport
        {
            Trust = File.Exists(authority) ? ServerTrust.OfFile(authority) : ServerTrust.PublicAuthorities,
            ClientCertificate = new KubeconfigFile(access.Kubeconfig).Current.ClientCertificate is { } own ? () => own : null,
            Proxy = ProxyRules.OfEnvironment,
        }.CreateClient(Timeout);
        using var response = await http.PostAsJsonAsync(
            webhook,
            new JsonObject { ["node"] = node },
            JsonCodec.Web.TypeInfo<JsonObject>(),
            cancel
        );
        return (int)response.StatusCode is 200 or 204 ? null : $"the webhook answered {(int)response.StatusCode}";
    }
}
