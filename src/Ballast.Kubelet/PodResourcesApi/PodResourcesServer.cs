using Ballast.Kubelet.Allocations;
using Ballast.Kubelet.DevicePlugins;
using Ballast.Kubelet.DynamicResources;
using Ballast.Kubelet.Plugins;
using Ballast.Kubelet.Pods;
using Google.Protobuf;
using Grpc.Core;
using k8s.Models;
using Wire = global::PodResourcesLister.V1;

namespace Ballast.Kubelet.PodResourcesApi;

/// <summary>Tells exporters and network plugins which container has what, on <c>pod-resources/kubelet.sock</c>.</summary>
internal sealed class PodResourcesServer(ResourceManagers managers, PodStatuses statuses, PodEnvironment environment)
{
    public Task RunAsync(CancellationToken cancel) =>
        new GrpcServer(
            Path.Combine(environment.Folders.Root, "pod-resources", "kubelet.sock"),
            (method, request, _) => Task.FromResult(Answer(method, request)),
            environment.Logs
        ).RunAsync(cancel);

    private IMessage? Answer(string method, byte[] request) =>
        method switch
        {
            "/v1.PodResourcesLister/List" => new Wire.ListPodResourcesResponse
            {
                PodResources = { statuses.All.Where(e => !e.Terminated).Select(e => Describe(e.Pod)) },
            },
            "/v1.PodResourcesLister/Get" => Get(Wire.GetPodResourcesRequest.Parser.ParseFrom(request)),
            "/v1.PodResourcesLister/GetAllocatableResources" => Allocatable(),
            _ => null,
        };

    private Wire.GetPodResourcesResponse Get(Wire.GetPodResourcesRequest request) =>
        statuses.Find(request.PodNamespace, request.PodName) is { } entry
            ? new() { PodResources = Describe(entry.Pod) }
            : throw new RpcException(new(StatusCode.Unknown, $"pod {request.PodName} in namespace {request.PodNamespace} not found"));

    private Wire.AllocatableResourcesResponse Allocatable() =>
        new()
        {
            CpuIds = { managers.Cpus?.Allocatable.Select(id => (long)id) ?? [] },
            Devices = { managers.Devices.Plugins.Resources.SelectMany(r => Describe(r.Key, DeviceAllocation.ByNumaNode(r.Value.Healthy))) },
        };

    /// <summary>As upstream, without the init containers that run to completion.</summary>
    private Wire.PodResources Describe(V1Pod pod) =>
        new()
        {
            Name = pod.Name(),
            Namespace = pod.Namespace(),
            Containers = { pod.PermanentContainers.Where(c => c.IsSidecar || !pod.IsInit(c)).Select(c => Describe(pod, c)) },
        };

    private Wire.ContainerResources Describe(V1Pod pod, V1Container container)
    {
        var claims = PodClaims.Of(pod, container).Select(c => c.Name).Distinct().Select(name => managers.Claims.Find(pod, name));
        return new()
        {
            Name = container.Name,
            Devices = { managers.Devices.Of(pod, container.Name).SelectMany(a => Describe(a.ResourceName, a.DeviceIDs)) },
            CpuIds = { managers.Cpus?.Of(pod.Uid(), container.Name).Order().Select(id => (long)id) ?? [] },
            DynamicResources = { claims.OfType<PreparedClaim>().Select(Describe) },
        };
    }

    /// <summary>As upstream, one entry for each device and NUMA node.</summary>
    private static IEnumerable<Wire.ContainerDevices> Describe(string resource, IReadOnlyDictionary<long, string[]> byNumaNode) =>
        from node in byNumaNode
        from id in node.Value
        select new Wire.ContainerDevices
        {
            ResourceName = resource,
            DeviceIds = { id },
            Topology = node.Key == DeviceAllocation.NoNumaNode ? null : new() { Nodes = { new Wire.NumaNode { Id = node.Key } } },
        };

    private static Wire.DynamicResource Describe(PreparedClaim claim) =>
        new()
        {
            ClaimName = claim.ClaimName,
            ClaimNamespace = claim.Namespace,
            ClaimResources = { claim.Devices.Select(prepared => Describe(prepared.Driver, prepared.Device)) },
        };

    private static Wire.ClaimResource Describe(string driver, PreparedDevice device)
    {
        var described = new Wire.ClaimResource
        {
            DriverName = driver,
            PoolName = device.PoolName,
            DeviceName = device.DeviceName,
            CdiDevices = { (device.CDIDeviceIDs ?? []).Select(id => new Wire.CdiDevice { Name = id }) },
        };
        if (device.ShareID is { } share)
            described.ShareId = share;
        return described;
    }
}
