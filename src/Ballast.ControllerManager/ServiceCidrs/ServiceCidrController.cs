using System.Net;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.ControllerManager.ServiceCidrs;

/// <summary>
/// Marks each ServiceCIDR as ready for allocation, and blocks its deletion while that would leave addresses without a range.
/// </summary>
public sealed class ServiceCidrController : ObjectController<V1ServiceCIDR>
{
    private const string Finalizer = "networking.k8s.io/service-cidr-finalizer";
    private const string Ready = "Ready";

    /// <summary>API servers may give out addresses of the range until they have seen that it is being deleted.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    private readonly Store<V1IPAddress> _addresses;

    public ServiceCidrController(ControllerContext context)
        : base(context, "ipaddresses", workers: 5)
    {
        _addresses = WakeOn<V1IPAddress>(a =>
            IsOfService(a) ? RangesWith(IPAddress.Parse(a.Metadata.Name)).Select(ObjectKey.Of) : []
        ).Store;
        // A new range may cover the addresses of one being deleted.
        WakeOn<V1ServiceCIDR>(c =>
            Items.List().Where(other => IsEnding(other) && other.Metadata.Uid != c.Metadata.Uid).Select(ObjectKey.Of)
        );
    }

    private protected override async Task SyncAsync(V1ServiceCIDR range, CancellationToken cancel)
    {
        if (!IsEnding(range))
            await WelcomeAsync(range, cancel);
        else if (range.Metadata.Finalizers?.Contains(Finalizer) == true)
            await ReleaseAsync(range, cancel);
    }

    private async Task WelcomeAsync(V1ServiceCIDR range, CancellationToken cancel)
    {
        if (range.Metadata.Finalizers?.Contains(Finalizer) != true)
            range = await WithFinalizersAsync(range, [.. range.Metadata.Finalizers ?? [], Finalizer], cancel);
        try
        {
            await ReportAsync(range, "True", "", "Kubernetes Service CIDR is ready", cancel);
        }
        catch (HttpOperationException e) when (!e.IsConflict)
        {
            Context.Events.Event(
                range,
                EventType.Warning,
                "KubernetesServiceCIDRError",
                "The ServiceCIDR Status can not be set to Ready=True"
            );
            throw;
        }
    }

    private async Task ReleaseAsync(V1ServiceCIDR range, CancellationToken cancel)
    {
        if (LeavesAddresses(range))
        {
            await ReportAsync(
                range,
                "False",
                "Terminating",
                "There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR",
                cancel
            );
            return;
        }
        var left = Grace - (Context.Now - range.Metadata.DeletionTimestamp!.Value);
        if (left > TimeSpan.Zero)
            Queue.AddAfter(ObjectKey.Of(range), left);
        else
            await WithFinalizersAsync(range, [.. range.Metadata.Finalizers.Where(f => f != Finalizer)], cancel);
    }

    private Task<V1ServiceCIDR> WithFinalizersAsync(V1ServiceCIDR range, string[] finalizers, CancellationToken cancel) =>
        Client.UpdateAsync(range with { Metadata = range.Metadata with { Finalizers = finalizers } }, cancel);

    private async Task ReportAsync(V1ServiceCIDR range, string status, string reason, string message, CancellationToken cancel)
    {
        var conditions = range.Status?.Conditions ?? [];
        if (conditions.FirstOrDefault(c => c.Type == Ready)?.Status == status)
            return;
        var condition = new V1Condition
        {
            Type = Ready,
            Status = status,
            Reason = reason,
            Message = message,
            LastTransitionTime = Context.Now,
        };
        await Client.ReportAsync(
            range with
            {
                Status = new() { Conditions = [.. conditions.Where(c => c.Type != Ready), condition] },
            },
            cancel
        );
    }

    /// <summary>True if Services have addresses of the range that no other one has.</summary>
    private bool LeavesAddresses(V1ServiceCIDR range)
    {
        var own = NetworksOf(range);
        var others = Items.List().Where(c => !IsEnding(c)).SelectMany(NetworksOf).ToList();
        var uncovered = own.Where(n => !others.Exists(o => o.PrefixLength <= n.PrefixLength && o.Contains(n.BaseAddress))).ToList();
        return uncovered.Count > 0
            && _addresses
                .List()
                .Where(IsOfService)
                .Select(a => IPAddress.Parse(a.Metadata.Name))
                .Any(a => uncovered.Exists(n => n.Contains(a)) && !others.Exists(o => o.Contains(a)));
    }

    private IEnumerable<V1ServiceCIDR> RangesWith(IPAddress address) =>
        Items.List().Where(range => NetworksOf(range).Exists(n => n.Contains(address)));

    private static List<IPNetwork> NetworksOf(V1ServiceCIDR range) => [.. range.Spec.Cidrs.Select(IPNetwork.Parse)];

    private static bool IsEnding(V1ServiceCIDR range) => range.Metadata.DeletionTimestamp is not null;

    /// <summary>API servers made it, for a Service. Others' addresses hold up nothing.</summary>
    private static bool IsOfService(V1IPAddress address) =>
        address.Metadata.Labels is { } labels
        && labels.TryGetValue("ipaddress.kubernetes.io/managed-by", out var owner)
        && owner == "ipallocator.k8s.io";
}
