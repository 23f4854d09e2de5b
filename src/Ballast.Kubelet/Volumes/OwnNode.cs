using Ballast.Client;
using Ballast.Client.Informers;
using k8s.Models;

namespace Ballast.Kubelet.Volumes;

/// <summary>This kubelet's Node, kept up to date by a watch.</summary>
internal sealed class OwnNode(ApiClient api, string name, TimeProvider time, ILogger logger)
{
    public Informer<V1Node> Informer { get; } = new(api.Resources<V1Node>(), ListScope.One(null, name), time, logger);

    public string Name => name;

    /// <summary>Null while it is not registered.</summary>
    public V1Node? Current => Informer.Store.Get("", name);

    /// <summary>Calls back when the Node is first seen, and when it gets a range for pods. Only before the informer runs.</summary>
    public void OnPodCidr(Action changed) =>
        Informer.AddHandler(
            added: _ => changed(),
            updated: (before, now) =>
            {
                if (before.Spec?.PodCIDR != now.Spec?.PodCIDR)
                    changed();
            }
        );

    public Task PatchAsync(object patch, CancellationToken cancel, string? subresource = null) =>
        api.Resources<V1Node>().MergePatchAsync(null, name, patch, cancel, subresource);
}
