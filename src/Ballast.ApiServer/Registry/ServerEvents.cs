using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Storage;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Registry;

/// <summary>The API server's own events about cluster-scoped objects.</summary>
internal sealed class ServerEvents(IResourceCatalog catalog, TimeProvider time, ILogger log)
{
    /// <summary>Also logs the message. A failure to write the event is only logged.</summary>
    public async Task WarnAsync(JsonObject about, string reason, string message, CancellationToken cancel)
    {
        log.LogWarning("{Message}", message);
        var now = KubernetesTime.Format(time.GetUtcNow());
        var warning = new JsonObject
        {
            ["kind"] = "Event",
            ["apiVersion"] = "v1",
            ["metadata"] = new JsonObject { ["generateName"] = "kube-apiserver-" },
            ["involvedObject"] = new JsonObject
            {
                ["kind"] = about.Kind,
                ["name"] = about.Name,
                ["uid"] = about.Uid,
                ["apiVersion"] = about.ApiVersion,
            },
            ["reason"] = reason,
            ["message"] = message,
            ["source"] = new JsonObject { ["component"] = "kube-apiserver" },
            ["firstTimestamp"] = now,
            ["lastTimestamp"] = now,
            ["count"] = 1,
            ["type"] = "Warning",
        };
        try
        {
            var request = new ResourceRequest(UserInfo.ApiServer, "default", "")
            {
                FieldManager = "kube-apiserver",
                SkipsDynamicAdmission = true,
            };
            await catalog.Find(new GroupResource("", "events"))!.CreateAsync(request, warning, cancel);
        }
        catch (Exception failure) when (failure is StatusException or StorageException)
        {
            log.LogWarning("Unable to write the event {Reason}: {Error}", reason, failure.Message);
        }
    }
}
