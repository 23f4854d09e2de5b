using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Serialization;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Server;

/// <summary>
/// Reports in StorageVersions how this server stores each built-in resource, if that API is served. The reports count as long as the
/// server's identity Lease exists (KEP-1965): the controller manager removes those without one.
/// </summary>
internal sealed class StorageVersionPublisher(
    ApiServerOptions options,
    IResourceCatalog catalog,
    TimeProvider time,
    ILogger<StorageVersionPublisher> log
)
{
    private const string Namespace = "kube-system";
    private static readonly TimeSpan RenewEvery = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromHours(1);

    private string Id =>
        field ??=
            "apiserver-"
            + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{options.AdvertiseAddress}:{options.SecurePort}")))[..26];

    public async Task RunAsync(CancellationToken cancel)
    {
        if (catalog.Find(new GroupResource("internal.apiserver.k8s.io", "storageversions")) is not { } versions)
            return;
        var leases = catalog.Find(new GroupResource("coordination.k8s.io", "leases"))!;
        var publishedUnder = "";
        while (true)
        {
            var pause = RenewEvery;
            try
            {
                var lease = await RenewAsync(leases, cancel);
                if (lease != publishedUnder)
                {
                    foreach (var resource in catalog.Definitions.Where(d => d.Virtual is null && d.Versions[0].CustomSchema is null))
                        await PublishAsync(versions, resource, cancel);
                }
                publishedUnder = lease;
                await DeleteExpiredAsync(leases, cancel);
            }
            catch (Exception failure) when (failure is StatusException or StorageException)
            {
                log.LogWarning("Could not publish storage versions, trying again: {Error}", failure.Message);
                pause = TimeSpan.FromSeconds(1);
            }
            await Task.Delay(pause, time, cancel);
        }
    }

    /// <returns>The Lease's uid. A new one means that the reports may have been removed.</returns>
    private async Task<string> RenewAsync(IResourceStore leases, CancellationToken cancel)
    {
        var (lease, _) = await leases.UpdateAsync(Request(leases, Namespace, Id), Renewed, cancel);
        return lease.ToDocument().Uid;

        JsonObject Renewed(JsonObject? current)
        {
            current ??= New(leases, Id);
            current.Namespace = Namespace;
            current.Metadata.ObjectAt("labels")[StorageVersionStatus.IdentityLabel] = "kube-apiserver";
            current["spec"] = new JsonObject
            {
                ["holderIdentity"] = Id,
                ["leaseDurationSeconds"] = (int)LeaseDuration.TotalSeconds,
                ["renewTime"] = KubernetesTime.FormatMicro(time.GetUtcNow()),
            };
            return current;
        }
    }

    private async Task DeleteExpiredAsync(IResourceStore leases, CancellationToken cancel)
    {
        foreach (var lease in (await leases.Objects.ListAsync(new ListQuery(Namespace + "/"), cancel)).Objects.Select(o => o.ToDocument()))
        {
            if (
                lease.Labels.Text(StorageVersionStatus.IdentityLabel) == "kube-apiserver"
                && KubernetesTime.TryParse(lease.Text("spec", "renewTime"), out var renewed)
                && time.GetUtcNow() - renewed > LeaseDuration
            )
                await leases.DeleteAsync(
                    Request(leases, Namespace, lease.Name),
                    new() { PreconditionResourceVersion = lease.ResourceVersion },
                    cancel
                );
        }
    }

    private async Task PublishAsync(IResourceStore versions, ResourceDefinition resource, CancellationToken cancel)
    {
        var request = Request(versions, "", $"{(resource.Group.Length == 0 ? "core" : resource.Group)}.{resource.Resource}");
        string[] served = [.. resource.Versions.Select(v => new GroupVersion(resource.Group, v.Name).ToString())];
        var stored = ApiVersionOf(resource);
        var own = new V1alpha1ServerStorageVersion
        {
            ApiServerID = Id,
            EncodingVersion = stored,
            DecodableVersions = [.. served.Union([stored])],
            ServedVersions = served,
        };
        if (await versions.Objects.GetAsync(request.Name, ReadConsistency.Linearizable, cancel) is null)
            await versions.CreateAsync(request, New(versions, request.Name), cancel);
        await versions.UpdateAsync(request with { Subresource = "status" }, WithOwn, cancel);

        JsonObject WithOwn(JsonObject? current)
        {
            var status = JsonCodec.Api.Deserialize<V1alpha1StorageVersionStatus>(current!["status"]?.ToJsonString() ?? "{}")!;
            var reports = (status.StorageVersions ?? [])
                .Where(r => r.ApiServerID != Id)
                .Append(own)
                .OrderBy(r => r.ApiServerID, StringComparer.Ordinal);
            current["status"] = JsonCodec.Api.SerializeToNode(
                StorageVersionStatus.With(status, [.. reports], time.GetUtcNow().UtcDateTime)
            );
            return current;
        }
    }

    private static string ApiVersionOf(ResourceDefinition resource) => new GroupVersion(resource.Group, resource.StorageVersion).ToString();

    private static ResourceRequest Request(IResourceStore store, string ns, string name) =>
        new(UserInfo.ApiServer, ns, name) { FieldManager = "kube-apiserver", ApiVersion = ApiVersionOf(store.Definition) };

    private static JsonObject New(IResourceStore store, string name) =>
        new()
        {
            ["apiVersion"] = ApiVersionOf(store.Definition),
            ["kind"] = store.Definition.Kind,
            ["metadata"] = new JsonObject { ["name"] = name },
            ["spec"] = new JsonObject(),
        };
}
