using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Groups;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ApiServer.Tests.Storage;
using Ballast.Testing.ApiServer;
using Microsoft.Extensions.Logging.Abstractions;
using NSubstitute;
using static Ballast.ApiServer.Tests.Storage.StorageTesting;

namespace Ballast.ApiServer.Tests.Groups.Services;

/// <summary>On etcd, because the stores in memory take every condition for met.</summary>
public sealed class RepairRaceTests(SingleEtcd etcd) : IClassFixture<SingleEtcd>
{
    [Fact]
    public async Task Nothing_is_allocated_to_a_service_that_is_deleted_while_the_repair_reads()
    {
        await using var storage = NewCachedStorage(etcd.Client);
        var (memory, catalog) = (new InMemoryCatalog(), Substitute.For<IResourceCatalog>());
        var (services, addresses) = (OnEtcd(new("", "services")), OnEtcd(new("networking.k8s.io", "ipaddresses")));
        await storage.WaitUntilReadyAsync();
        await AddAsync("stays", 1);
        var going = await AddAsync("goes", 2);
        // The ranges are read after the services and the addresses.
        var ranges = Substitute.For<IResourceStore>();
        ranges.Objects.ListAsync(default!, Cancel).ReturnsForAnyArgs(_ => DeleteAndListRangesAsync());
        catalog.Find(new GroupResource("networking.k8s.io", "servicecidrs")).Returns(ranges);
        var ports = BuiltInOptions.Default.NodePorts;

        await new ServiceAllocationRepair(
            catalog,
            storage.Raw,
            ports,
            TimeProvider.System,
            NullLogger<ServiceAllocationRepair>.Instance
        ).RunOnceAsync(Cancel);

        Assert.Equal([30001], await new NodePortAllocator(storage.Raw, ports, Random.Shared).TakenAsync(Cancel));
        Assert.Equal(["10.96.0.1"], (await addresses.ListAsync(new(""), Cancel)).Objects.Select(address => address.Key));

        IObjectStore OnEtcd(GroupResource resource)
        {
            var (store, plain) = (Substitute.For<IResourceStore>(), memory[resource.Resource, resource.Group]);
            var objects = storage.Open(resource.Resource, resource);
            store.Objects.Returns(objects);
            store.Definition.Returns(plain.Definition);
            store
                .CreateAsync(default!, default!, Cancel)
                .ReturnsForAnyArgs(call => plain.CreateAsync(call.ArgAt<ResourceRequest>(0), call.ArgAt<JsonObject>(1), Cancel));
            catalog.Find(resource).Returns(store);
            return objects;
        }

        Task<StoredObject> AddAsync(string name, int number)
        {
            var spec = $"type: NodePort, clusterIP: 10.96.0.{number}, ports: [{{port: 80, nodePort: 3000{number}}}]";
            var service = BuiltIns.Created("services", $"metadata: {{name: {name}, namespace: d}}\nspec: {{{spec}}}");
            return services.CreateAsync($"d/{name}", StoredUpdates.Encode(service), null, Cancel);
        }

        async Task<ObjectList> DeleteAndListRangesAsync()
        {
            await services.DeleteAsync(going.Key, going.Version, Cancel);
            var range = await memory["servicecidrs"].AddAsync(BuiltIns.Yaml("metadata: {name: kubernetes}\nspec: {cidrs: [10.96.0.0/24]}"));
            return new([range], 1, null, null);
        }
    }
}
