using System.Runtime.ExceptionServices;
using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Informers;
using Ballast.Client.Nodes;
using Ballast.ComponentBase.Health;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ControllerManager.Nodes;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.ControllerManager.LoadBalancers;

/// <summary>
/// Gives Services of type LoadBalancer their addresses, if <c>kubeadm-config</c> asks for that. Each node's kube-proxy serves them. The
/// Services compete for addresses and ports, so one pass decides for all, and their statuses are the only record.
/// </summary>
public sealed class LoadBalancerController : IController
{
    /// <summary>A Service with another class is another controller's. One without a class is ours, unless another was faster.</summary>
    private const string Class = "ballast.dev/load-balancer";

    private const string Everything = "services";
    private const string ConfigurationName = "kubeadm-config";
    private static readonly ObjectKey Api = new("default", "kubernetes");

    private readonly ControllerContext _context;
    private readonly ControllerLoop<string> _loop;
    private readonly ServiceStatuses _statuses;
    private readonly Informer<V1Service> _services;
    private readonly Store<V1Node> _nodes;
    private readonly Store<V1ConfigMap> _configuration;
    private readonly IIndex<V1Service> _concerned;
    private readonly IIndex<V1EndpointSlice> _slices;
    private readonly IIndex<V1Pod> _hostPorts;

    /// <summary>The revision of the last write. Null after one whose outcome is unknown.</summary>
    private long? _written = 0;

    public LoadBalancerController(ControllerContext context)
    {
        _context = context;
        _statuses = new(context);
        _loop = context.Loop<string>("load_balancer_address", (_, cancel) => SyncAsync(cancel));
        _services = context.Informers.For<V1Service>();
        _concerned = _services.Store.AddIndex("load-balancer", service => Concerns(service) ? [Everything] : []);
        Watch(_services, service => Concerns(service) || service.Spec.Type == "NodePort");
        var configuration = context.Informers.For<V1ConfigMap>(ListScope.One("kube-system", ConfigurationName));
        _configuration = Watch(configuration, _ => true);
        _nodes = Watch(context.Informers.For<V1Node>(), _ => true, (was, now) => Summary(was) != Summary(now));
        _slices = Watch(context.Informers.For<V1EndpointSlice>(), slice => IsLocal(_services.Store.Get(ServiceOf(slice))))
            .AddIndex("load-balancer", slice => [$"{ServiceOf(slice)}"]);
        _hostPorts = Watch(
                context.Informers.For<V1Pod>(),
                pod => HostPorts(pod).Any(),
                (was, now) => !HostPorts(was).SequenceEqual(HostPorts(now))
            )
            .AddIndex("host-port", HostPorts);
    }

    /// <inheritdoc/>
    public async Task RunAsync(CancellationToken cancel)
    {
        using var settings = Degradations.Watch("give addresses to Services", () => Read().Problem);
        await _loop.RunAsync(workers: 1, cancel);
    }

    private async Task SyncAsync(CancellationToken cancel)
    {
        // An address that was just given must not look free. The news of that write will start the next pass.
        if (_written is null)
            await _services.CatchUpAsync(cancel);
        else if (!_services.HasReached(_written.Value))
            return;
        _written = 0;
        if (_concerned.Count(Everything) == 0 || Settings() is not { } settings)
            return;
        List<V1Service> all = [.. _services.Store.List().OrderBy(s => s.CreationTimestamp()).ThenBy(s => s.Uid(), StringComparer.Ordinal)];
        IAddressSource source = settings.Pool.Count > 0 ? new PoolSource(settings.Pool, all, _nodes.List()) : NodeAddresses(all);
        ExceptionDispatchInfo? failure = null;
        foreach (var service in all.Where(Concerns).OrderBy(Seniority))
        {
            var assignment = settings.Enabled && IsOurs(service) ? source.Assign(service) : null;
            try
            {
                if (await _statuses.WriteAsync(service, assignment, source.Origin, cancel) is { } revision && _written is not null)
                    _written = Math.Max(_written.Value, revision);
            }
            catch (Exception e) when (e.IsApiFailure || e is OperationCanceledException)
            {
                // One Service that cannot be written, for a webhook's sake perhaps, must not hold up the others.
                cancel.ThrowIfCancellationRequested();
                _written = null;
                failure = ExceptionDispatchInfo.Capture(e);
            }
        }
        _statuses.ForgetAllBut(all);
        failure?.Throw();
    }

    /// <summary>Null if they cannot be read. The Services then keep what they have.</summary>
    private LoadBalancerServices? Settings()
    {
        var (settings, problem) = Read();
        if (problem is not null)
            _context.Logs.CreateLogger<LoadBalancerController>().LogError("No address is given or taken: {Problem}", problem);
        return settings;
    }

    private (LoadBalancerServices? Settings, string? Problem) Read()
    {
        if (_configuration.Get("kube-system", ConfigurationName) is not { } map)
            return (null, null);
        try
        {
            var text = map.Data?.TryGetValue(LoadBalancerServices.Key, out var stored) == true ? stored : "";
            return (LoadBalancerServices.Parse(text, problems => new FormatException(problems)) ?? new(Enabled: false, []), null);
        }
        catch (FormatException wrong)
        {
            return (null, wrong.Message);
        }
    }

    private NodeSource NodeAddresses(List<V1Service> all) =>
        new(
            all,
            _nodes.List(),
            _slices[$"{Api}"].SelectMany(slice => slice.Ports ?? []).Select(port => port.Port).OfType<int>(),
            service =>
                from slice in _slices[$"{ObjectKey.Of(service)}"]
                from endpoint in slice.Endpoints ?? []
                where endpoint.Conditions?.Ready != false
                select endpoint.NodeName,
            port => _hostPorts[port].Select(pod => pod.Spec.NodeName)
        );

    /// <summary>Who is served comes first, and among those, who has the ports that it was given. Age decides the rest.</summary>
    private static int Seniority(V1Service service) =>
        AssignedAddresses.OriginOf(service) is null ? 2
        : (service.Status.LoadBalancer.Ingress[0].Ports ?? [])
            .Select(p => (p.Port, p.Protocol))
            .ToHashSet()
            .IsSupersetOf((service.Spec.Ports ?? []).Select(p => (p.Port, p.Protocol ?? "TCP")))
            ? 0
        : 1;

    private static bool Concerns(V1Service service) =>
        service.Spec.Type == "LoadBalancer" || AssignedAddresses.ConditionOf(service) is not null;

    private static bool IsOurs(V1Service service) =>
        service.Spec is { Type: "LoadBalancer", LoadBalancerClass: null or Class }
        && (AssignedAddresses.OriginOf(service) is not null || !AssignedAddresses.Of(service).Any());

    private static bool IsLocal(V1Service? service) => service?.Spec is { Type: "LoadBalancer", ExternalTrafficPolicy: "Local" };

    private static ObjectKey ServiceOf(V1EndpointSlice slice) => new(slice.Namespace(), slice.GetLabel("kubernetes.io/service-name") ?? "");

    private static (bool, bool, string) Summary(V1Node node) =>
        (node.IsReady || node.IsUnheard, node.GetLabel(AssignedAddresses.ExcludeLabel) is null, string.Join(',', Addresses.Of(node)));

    private static IEnumerable<string> HostPorts(V1Pod pod) =>
        string.IsNullOrEmpty(pod.Spec?.NodeName) || pod.Status?.Phase is "Succeeded" or "Failed"
            ? []
            : (pod.Spec.Containers ?? [])
                .SelectMany(container => container.Ports ?? [])
                .Where(port => port.HostPort > 0)
                .Select(port => NodeSource.PortName(port.HostPort, port.Protocol))
                .Distinct();

    private Store<T> Watch<T>(Informer<T> informer, Func<T, bool> matters, Func<T, T, bool>? differs = null)
        where T : class, k8s.IKubernetesObject<V1ObjectMeta>
    {
        informer.AddHandler(
            item => Wake(matters(item)),
            (was, now) => Wake((matters(was) || matters(now)) && differs?.Invoke(was, now) != false),
            item => Wake(matters(item))
        );
        return informer.Store;

        void Wake(bool isNeeded)
        {
            if (isNeeded)
                _loop.Queue.Add(Everything);
        }
    }
}
