using System.Text.Json.Nodes;
using Ballast.Client;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.ControllerManager.Jobs;

/// <summary>Keeps a Job's pod in the API until the Job has counted it.</summary>
internal static class TrackingFinalizer
{
    public const string Name = "batch.kubernetes.io/job-tracking";

    extension(V1Pod pod)
    {
        public bool IsTracked => pod.Metadata.Finalizers?.Contains(Name) == true;
    }

    /// <summary>
    /// Removes the finalizer; with <paramref name="unchanged"/>, only if the pod has not changed since it was read. A missing
    /// pod is not an error.
    /// </summary>
    public static async Task ReleaseAsync(this ResourceClient<V1Pod> pods, V1Pod pod, CancellationToken cancel, bool unchanged = false)
    {
        var metadata = new JsonObject { ["uid"] = pod.Metadata.Uid, ["$deleteFromPrimitiveList/finalizers"] = new JsonArray(Name) };
        if (unchanged)
            metadata["resourceVersion"] = pod.Metadata.ResourceVersion;
        try
        {
            await pods.StrategicMergePatchAsync(
                pod.Metadata.NamespaceProperty,
                pod.Metadata.Name,
                new JsonObject { ["metadata"] = metadata },
                cancel
            );
        }
        catch (HttpOperationException e) when (e.IsNotFound) { }
    }
}
