using System.Globalization;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Drills.Workloads;

/// <summary>Where the workload of one scenario runs.</summary>
/// <param name="Kubeconfig">An administrator's, for the endpoint.</param>
/// <param name="Namespace">The drill's own.</param>
/// <param name="Prefix">Begins every name, so that late writes of an earlier scenario cannot be mistaken for this one's.</param>
internal sealed record Sandbox(string Kubeconfig, string Namespace, string Prefix)
{
    public const string UserAgent = "ballast-drill";

    /// <summary>Marks a drill's namespace. Its value is the host that the drill runs on.</summary>
    public const string Label = "ballast.dev/drill";

    public ApiClient Connect(WriteFence? fence = null) => ClientFactory.Create(Kubeconfig, UserAgent, fence);

    public V1ObjectMeta Metadata(string name) => new() { NamespaceProperty = Namespace, Name = $"{Prefix}-{name}" };

    public static long Number(string resourceVersion) => long.Parse(resourceVersion, CultureInfo.InvariantCulture);

    /// <summary>Deletes what a workload has left. The application stays.</summary>
    public static async Task SweepAsync(ApiClient api, string ns, CancellationToken cancel)
    {
        var maps = api.Resources<V1ConfigMap>();
        foreach (var held in (await maps.ListAsync(new(ns), cancel)).Items.Where(m => m.Metadata.Finalizers?.Count > 0))
            await maps.MergePatchAsync(ns, held.Metadata.Name, """{"metadata":{"finalizers":null}}""", cancel);
        await maps.DeleteCollectionAsync(new(ns, FieldSelector: "metadata.name!=kube-root-ca.crt"), null, cancel);
        await api.Resources<V1Lease>().DeleteCollectionAsync(new(ns), null, cancel);
        await api.Resources<V1ReplicaSet>().DeleteCollectionAsync(new(ns, "!app"), null, cancel);
        await api.Resources<V1Pod>().DeleteCollectionAsync(new(ns, "!app"), null, cancel);
    }
}
