using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using Ballast.Client.Informers;
using k8s.Models;

namespace Ballast.Kubelet.Volumes;

/// <summary>This kubelet's Node, kept up to date by a watch.</summary>
internal sealed class OwnNode
{
    private readonly ResourceClient<V1Node> _nodes;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public OwnNode(ApiClient api, string name, TimeProvider time, ILogger logger)
    {
        _nodes = api.Resources<V1Node>();
        Name = name;
        Informer = new(_nodes, ListScope.One(null, name), time, logger);
        Informer.AddHandler(changed: _ =>
            Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult()
        );
    }

    public Informer<V1Node> Informer { get; }

    public string Name { get; }

    /// <summary>Completes with the next change.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>Null while it is not registered.</summary>
    public V1Node? Current => Informer.Store.Get("", Name);

    /// <summary>Calls back when the Node is first seen, is gone, or its spec or labels change. Only before the informer runs.</summary>
    public void OnChange(Action changed) =>
        Informer.AddHandler(
            added: _ => changed(),
            updated: (before, now) =>
            {
                if (Settings(before) != Settings(now))
                    changed();
            },
            deleted: _ => changed()
        );

    /// <summary>As the API has it now; null while it is not registered.</summary>
    public Task<V1Node?> ReadAsync(CancellationToken cancel) => _nodes.FindAsync(null, Name, cancel);

    public Task PatchAsync(Patch<V1Node> patch, CancellationToken cancel, string? subresource = null) =>
        _nodes.MergePatchAsync(null, Name, patch, cancel, subresource);

    private static string Settings(V1Node node) =>
        JsonCodec.Api.Serialize(
            new V1Node
            {
                Metadata = new() { Uid = node.Uid(), Labels = node.Labels() },
                Spec = node.Spec,
            }
        );
}
