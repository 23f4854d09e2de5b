using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Serialization;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Serving;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Aggregation;

/// <summary>
/// Publishes <c>kube-system/extension-apiserver-authentication</c>, from which extension API servers learn whom to trust. A server writes
/// it when it starts, when its CA files change, and when it is missing or spoiled. So servers that differ during a rotation do not fight
/// over it, and a CA that was rotated out is no longer trusted.
/// </summary>
internal sealed class AuthenticationPublisher(
    CertificateAuthorities? clients,
    CertificateAuthorities proxies,
    RequestHeaderOptions headers,
    IResourceCatalog catalog,
    TimeProvider time,
    ILogger log
)
{
    private const string Name = "extension-apiserver-authentication";
    private const string Manager = "kube-apiserver";
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private JsonObject? _published;

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                await PublishAsync(Data(), cancel);
                await Task.Delay(Interval, time, cancel);
            }
            catch (Exception failure) when (failure is StatusException or StorageException)
            {
                log.LogInformation("ConfigMap {Name} is not published yet: {Error}", Name, failure.Message);
                await Task.Delay(RetryDelay, time, cancel);
            }
        }
    }

    private async Task PublishAsync(JsonObject data, CancellationToken cancel)
    {
        var configMaps = catalog.Find(new GroupResource("", "configmaps"))!;
        var request = new ResourceRequest(UserInfo.ApiServer, "kube-system", Name) { FieldManager = Manager };
        if (await configMaps.Objects.GetAsync($"kube-system/{Name}", ReadConsistency.Any, cancel) is not { } stored)
            await configMaps.CreateAsync(request, WithData(null), cancel);
        else if (!JsonNode.DeepEquals(data, _published) || IsSpoiled(stored.ToDocument(), data))
            await configMaps.UpdateAsync(request, WithData, cancel);
        _published = data;

        JsonObject WithData(JsonObject? configMap)
        {
            configMap ??= new()
            {
                ["kind"] = "ConfigMap",
                ["apiVersion"] = "v1",
                ["metadata"] = new JsonObject { ["name"] = Name },
            };
            configMap["data"] = data.DeepClone();
            return configMap;
        }
    }

    /// <summary>Whether no API server of this cluster can have written that. During a rotation their bundles have a CA in common.</summary>
    internal static bool IsSpoiled(JsonObject configMap, JsonObject own)
    {
        var published = configMap["data"] as JsonObject ?? [];
        var managers = (configMap.Metadata["managedFields"] as JsonArray ?? []).Where(entry => entry?["fieldsV1"]?["f:data"] is not null);
        return !JsonNode.DeepEquals(published, own)
            && (
                managers.Any(entry => (string?)entry!["manager"] != Manager)
                || published["requestheader-username-headers"] is null
                || own.Where(field => field.Key.EndsWith("ca-file", StringComparison.Ordinal))
                    .Any(bundle => !CertificatesIn(bundle.Value).Intersect(CertificatesIn(published[bundle.Key])).Any())
            );

        static string[] CertificatesIn(JsonNode? pem) =>
            $"{pem}".Split("-----END CERTIFICATE-----", StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
    }

    private JsonObject Data()
    {
        var data = new JsonObject
        {
            ["requestheader-allowed-names"] = JsonCodec.Default.Serialize(headers.AllowedNames),
            ["requestheader-client-ca-file"] = proxies.Certificates.ExportCertificatePems() + "\n",
            ["requestheader-extra-headers-prefix"] = JsonCodec.Default.Serialize(headers.ExtraHeaderPrefixes),
            ["requestheader-group-headers"] = JsonCodec.Default.Serialize(headers.GroupHeaders),
            ["requestheader-username-headers"] = JsonCodec.Default.Serialize(headers.UsernameHeaders),
        };
        if (headers.UidHeaders.Count > 0)
            data["requestheader-uid-headers"] = JsonCodec.Default.Serialize(headers.UidHeaders);
        if (clients is not null)
            data.Insert(0, "client-ca-file", clients.Certificates.ExportCertificatePems() + "\n");
        return data;
    }
}
