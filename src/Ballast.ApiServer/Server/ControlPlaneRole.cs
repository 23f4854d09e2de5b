using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Server;

/// <summary>
/// Gives the Node of this server's own host its label back, when its kubelet has registered it again and asks for that. A kubelet may not
/// set the label, and its word is no proof. That an API server runs there is one.
/// </summary>
/// <remarks>
/// Any kubelet can create the taint, or a mirror pod of an API server. A list of control planes would be lost by a restore too, and a host
/// that returns as a worker would inherit the role.
/// </remarks>
internal sealed class ControlPlaneRole(string node, IResourceCatalog catalog, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(2);

    /// <summary>A static pod finds the name of its Node in <c>HOSTNAME</c>.</summary>
    public static string OwnNode => (Environment.GetEnvironmentVariable("HOSTNAME") ?? Dns.GetHostName()).ToLowerInvariant();

    public async Task RunAsync(CancellationToken cancel)
    {
        var nodes = catalog.Find(new GroupResource("", "nodes"));
        while (nodes is not null)
        {
            await Task.Delay(CheckEvery, time, cancel);
            try
            {
                if (!Asks((await nodes.Objects.GetAsync(node, ReadConsistency.Any, cancel))?.ToDocument()))
                    continue;
                var request = new ResourceRequest(UserInfo.ApiServer, "", node) { FieldManager = "kube-apiserver", ApiVersion = "v1" };
                await nodes.UpdateAsync(request, Labelled, cancel);
                log.LogInformation("Marked the node as a control plane again {Node}", node);
            }
            catch (Exception failure) when (failure is StatusException or StorageException)
            {
                log.LogDebug("Could not check the role of the node {Node}, trying again: {Error}", node, failure.Message);
            }
        }
    }

    private static bool Asks(JsonObject? document) => document?.Metadata["annotations"]?[ReturningNode.WasControlPlane] is not null;

    private JsonObject Labelled(JsonObject? current)
    {
        if (current is null)
            throw StatusException.NotFound(new GroupResource("", "nodes"), node);
        if (Asks(current))
        {
            current.Metadata.ObjectAt("annotations").Remove(ReturningNode.WasControlPlane);
            current.Metadata.ObjectAt("labels")[ReturningNode.ControlPlaneLabel] = "";
        }
        return current;
    }
}
