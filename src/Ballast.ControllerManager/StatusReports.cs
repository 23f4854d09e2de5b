using Ballast.Client;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.ControllerManager;

/// <summary>How controllers say what they found.</summary>
internal static class StatusReports
{
    /// <summary>Writes the object's status. Does nothing if the object has been deleted.</summary>
    public static async Task ReportAsync<T>(this ResourceClient<T> client, T item, CancellationToken cancel)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            await client.UpdateStatusAsync(item, cancel);
        }
        catch (HttpOperationException e) when (e.IsNotFound) { }
    }
}
