using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.Nodes;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.WireGuard;

/// <summary>Keeps this node's public key and status on its Node, also after a restore or a revocation has removed them.</summary>
internal sealed class NodeAnnotations(ApiClient client, ClusterNodes nodes, ILogger log)
{
    private volatile Dictionary<string, string?> _wanted = [];
    private bool _hasFailed;

    public void Want(string? publicKey, WireGuardStatus status) =>
        _wanted = new() { [WireGuardApi.PublicKeyAnnotation] = publicKey, [WireGuardApi.StatusAnnotation] = status.Annotation };

    /// <summary>Writes only a change. After a failure, the next call tries again.</summary>
    public async Task PublishAsync(CancellationToken cancel)
    {
        var wanted = _wanted;
        if (nodes.Own is not { } own || wanted.All(entry => own.GetAnnotation(entry.Key) == entry.Value))
            return;
        var annotations = new JsonObject(wanted.Select(entry => KeyValuePair.Create(entry.Key, (JsonNode?)entry.Value)));
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } };
        try
        {
            // As a status, because a webhook for Nodes would be out of reach until the key is known.
            await client.Resources<V1Node>().MergePatchAsync(null, own.Name(), patch.ToJsonString(), cancel, "status");
            _hasFailed = false;
        }
        catch (Exception failure) when (failure.IsApiFailure)
        {
            if (!_hasFailed)
                log.LogWarning("Cannot publish this node's WireGuard key and status: {Message}", failure.ApiMessage);
            _hasFailed = true;
        }
    }
}
