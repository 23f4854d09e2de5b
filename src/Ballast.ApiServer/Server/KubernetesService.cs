using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Supervision;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Server;

/// <summary>
/// Keeps the <c>kubernetes</c> Service in <c>default</c> and its Endpoints and EndpointSlice: the addresses of the live servers. Each
/// server holds a lease key (<c>/registry/masterleases/ADDRESS</c>) that etcd expires when its server dies; all of them watch the keys, so
/// the first to see one expire removes its address.
/// </summary>
/// <param name="options">This server's address and port, and the range the Service's address is the first of.</param>
/// <param name="catalog">Where the three objects are.</param>
/// <param name="leases">The lease keys.</param>
/// <param name="key">This server's.</param>
/// <param name="annotations">What this server tells the others through its key.</param>
/// <param name="log">For what failed and is retried.</param>
internal sealed class KubernetesService(
    ApiServerOptions options,
    IResourceCatalog catalog,
    IObjectStore leases,
    LeasedKey key,
    Func<JsonObject> annotations,
    OutdatedKeyCheck keys,
    TimeProvider time,
    ILogger<KubernetesService> log
)
{
    private const string Name = "kubernetes";
    private const string Namespace = "default";
    private static readonly TimeSpan ReconcileEvery = TimeSpan.FromSeconds(5);

    /// <summary>So the key outlasts a stall of 13 s.</summary>
    private static readonly TimeSpan RenewEvery = TimeSpan.FromSeconds(2);

    private readonly string _own = options.AdvertiseAddress.ToString();

    public static TimeSpan LeaseTtl { get; } = TimeSpan.FromSeconds(15);

    /// <summary>Renews this server's lease and reconciles the objects, until <paramref name="cancel"/> fires.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        using var wake = new SemaphoreSlim(0);
        await Supervisor.RunAsync(
            [stop => ReconcileAlwaysAsync(wake, stop), stop => RenewAlwaysAsync(wake, stop), stop => WatchLeasesAsync(wake, stop)],
            cancel
        );
    }

    /// <summary>
    /// Takes this server's address out: new clients go elsewhere from now on. For after <see cref="RunAsync"/> has ended.
    /// </summary>
    public async Task LeaveAsync(CancellationToken cancel)
    {
        try
        {
            await WithdrawAsync(cancel);
            await ReconcileAsync(cancel);
        }
        catch (Exception failure) when (failure is StatusException or StorageException or OperationCanceledException)
        {
            // The lease will expire.
            log.LogWarning("This server's address stays in the kubernetes Service until its lease runs out: {Error}", failure.Message);
        }
    }

    private async Task WithdrawAsync(CancellationToken cancel)
    {
        if (await leases.GetAsync(_own, ReadConsistency.Linearizable, cancel) is { } lease)
            _ = await leases.DeleteAsync(_own, lease.Version, cancel);
    }

    /// <summary>In a loop of its own, so that slow writes of the objects do not cost the lease.</summary>
    private async Task RenewAlwaysAsync(SemaphoreSlim wake, CancellationToken cancel)
    {
        for (var next = Ticker.NextAsync(RenewEvery, time, cancel); ; )
        {
            await next;
            next = Ticker.NextAsync(RenewEvery, time, cancel);
            try
            {
                if (!await key.KeepAliveAsync(cancel) && wake.CurrentCount == 0)
                    wake.Release();
            }
            catch (StorageException failure)
            {
                log.LogWarning("Failed to renew this server's lease, retrying: {Error}", failure.Message);
            }
        }
    }

    private async Task ReconcileAlwaysAsync(SemaphoreSlim wake, CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                await (await keys.FailureAsync(cancel) is null ? key.PublishAsync(Announcement(), cancel) : WithdrawAsync(cancel));
                await ReconcileAsync(cancel);
            }
            catch (Exception failure) when (failure is StatusException or StorageException)
            {
                log.LogWarning("Failed to sync the kubernetes Service, retrying: {Error}", failure.Message);
                await Task.Delay(TimeSpan.FromSeconds(1), time, cancel);
                continue;
            }
            using var timeout = new CancellationTokenSource(ReconcileEvery, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
            await wake.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancel.ThrowIfCancellationRequested();
        }
    }

    private async Task WatchLeasesAsync(SemaphoreSlim wake, CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            try
            {
                await foreach (var change in leases.WatchAsync(new WatchQuery("", null), cancel))
                {
                    // A server's annotations change often, and the objects do not have them.
                    if (change.Type is WatchEventType.Added or WatchEventType.Deleted && wake.CurrentCount == 0)
                        wake.Release();
                }
            }
            catch (StorageException)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException) when (cancel.IsCancellationRequested) { }
        }
    }

    private byte[] Announcement() =>
        Documents.Encode(
            new JsonObject
            {
                ["kind"] = "Endpoints",
                ["apiVersion"] = "v1",
                ["metadata"] = new JsonObject { ["name"] = _own, ["annotations"] = annotations() },
                ["subsets"] = new JsonArray(new JsonObject { ["addresses"] = new JsonArray(new JsonObject { ["ip"] = _own }) }),
            }
        );

    private async Task ReconcileAsync(CancellationToken cancel)
    {
        await EnsureAsync(new GroupResource("", "services"), Service(), cancel);
        var living = (await leases.ListAsync(new ListQuery(""), cancel)).Objects.Select(o => o.Key).Order(StringComparer.Ordinal).ToList();
        // With no address the objects are left as they are: a cluster without an API server has nobody to read them.
        if (living.Count == 0)
            return;
        await EnsureAsync(new GroupResource("", "endpoints"), Endpoints(living), cancel);
        await EnsureAsync(new GroupResource("discovery.k8s.io", "endpointslices"), Slice(living), cancel);
    }

    /// <summary>
    /// Creates the object, or updates the fields that <paramref name="wanted"/> has. The Service's spec is set only on creation.
    /// </summary>
    private async Task EnsureAsync(GroupResource resource, JsonObject wanted, CancellationToken cancel)
    {
        var store = catalog.Find(resource) ?? throw new InvalidOperationException($"{resource} is not served");
        var request = new ResourceRequest(UserInfo.ApiServer, Namespace, Name)
        {
            FieldManager = "kube-apiserver",
            ApiVersion = wanted.ApiVersion,
        };
        var current = await store.Objects.GetAsync($"{Namespace}/{Name}", ReadConsistency.Linearizable, cancel);
        if (current is null)
        {
            try
            {
                _ = await store.CreateAsync(request, wanted, cancel);
            }
            catch (StatusException taken) when (taken.Reason == "AlreadyExists")
            {
                // Another server came first; the next round compares.
            }
            return;
        }
        if (resource.Resource == "services" || InStep(current.ToDocument(), wanted))
            return;
        _ = await store.UpdateAsync(
            request,
            now =>
            {
                var document = now ?? throw StatusException.NotFound(resource, Name);
                foreach (var (field, value) in wanted)
                    if (field is not ("metadata" or "kind" or "apiVersion"))
                        document[field] = value?.DeepClone();
                foreach (var (label, value) in wanted.Labels ?? [])
                    document.Metadata.ObjectAt("labels")[label] = value?.DeepClone();
                return document;
            },
            cancel
        );
    }

    private static bool InStep(JsonObject current, JsonObject wanted) =>
        wanted.All(f => f.Key is "metadata" or "kind" or "apiVersion" || Covers(current[f.Key], f.Value))
        && (wanted.Labels ?? []).All(l => JsonNode.DeepEquals(current.Labels?[l.Key], l.Value));

    // Defaults add fields to what was written; those do not count as a difference.
    private static bool Covers(JsonNode? current, JsonNode? wanted) =>
        (current, wanted) switch
        {
            (JsonObject c, JsonObject w) => w.All(f => Covers(c[f.Key], f.Value)),
            (JsonArray c, JsonArray w) => c.Count == w.Count && c.Zip(w).All(p => Covers(p.First, p.Second)),
            _ => JsonNode.DeepEquals(current, wanted),
        };

    private JsonObject Service()
    {
        var ranges = options.ServiceClusterIpRanges.Select(IPNetwork.Parse).ToArray();
        return new JsonObject
        {
            ["kind"] = "Service",
            ["apiVersion"] = "v1",
            ["metadata"] = new JsonObject
            {
                ["name"] = Name,
                ["namespace"] = Namespace,
                ["labels"] = new JsonObject { ["provider"] = "kubernetes", ["component"] = "apiserver" },
            },
            ["spec"] = new JsonObject
            {
                ["type"] = "ClusterIP",
                ["clusterIP"] = FirstAddress(ranges[0]).ToString(),
                ["clusterIPs"] = new JsonArray(FirstAddress(ranges[0]).ToString()),
                ["ipFamilyPolicy"] = "SingleStack",
                ["ipFamilies"] = new JsonArray(ranges[0].BaseAddress.AddressFamily == AddressFamily.InterNetworkV6 ? "IPv6" : "IPv4"),
                ["sessionAffinity"] = "None",
                ["ports"] = new JsonArray(
                    new JsonObject
                    {
                        ["name"] = "https",
                        ["protocol"] = "TCP",
                        ["port"] = 443,
                        ["targetPort"] = options.SecurePort,
                    }
                ),
            },
        };
    }

    private JsonObject Endpoints(IEnumerable<string> addresses) =>
        new()
        {
            ["kind"] = "Endpoints",
            ["apiVersion"] = "v1",
            ["metadata"] = new JsonObject
            {
                ["name"] = Name,
                ["namespace"] = Namespace,
                ["labels"] = new JsonObject { ["endpointslice.kubernetes.io/skip-mirror"] = "true" },
            },
            ["subsets"] = new JsonArray(
                new JsonObject
                {
                    ["addresses"] = new JsonArray([.. addresses.Select(a => new JsonObject { ["ip"] = a })]),
                    ["ports"] = new JsonArray(Port()),
                }
            ),
        };

    private JsonObject Slice(IEnumerable<string> addresses) =>
        new()
        {
            ["kind"] = "EndpointSlice",
            ["apiVersion"] = "discovery.k8s.io/v1",
            ["metadata"] = new JsonObject
            {
                ["name"] = Name,
                ["namespace"] = Namespace,
                ["labels"] = new JsonObject { ["kubernetes.io/service-name"] = Name },
            },
            ["addressType"] = options.AdvertiseAddress.AddressFamily == AddressFamily.InterNetworkV6 ? "IPv6" : "IPv4",
            ["endpoints"] = new JsonArray([
                .. addresses.Select(a => new JsonObject
                {
                    ["addresses"] = new JsonArray(a),
                    ["conditions"] = new JsonObject { ["ready"] = true },
                }),
            ]),
            ["ports"] = new JsonArray(Port()),
        };

    private JsonObject Port() =>
        new()
        {
            ["name"] = "https",
            ["port"] = options.SecurePort,
            ["protocol"] = "TCP",
        };

    /// <summary>The address after the network's own.</summary>
    internal static IPAddress FirstAddress(IPNetwork network)
    {
        var bytes = network.BaseAddress.GetAddressBytes();
        var tail = bytes.AsSpan(bytes.Length - sizeof(uint));
        BinaryPrimitives.WriteUInt32BigEndian(tail, BinaryPrimitives.ReadUInt32BigEndian(tail) + 1);
        return new IPAddress(bytes);
    }
}
