using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Ownership;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.Expectations;

/// <summary>
/// The resourceVersion that the pod informer must reach before a controller sees its own creates and deletes. Acting earlier would repeat
/// them. The informer always gets there, through an event or a relist. Thread-safe.
/// </summary>
internal sealed class ControllerExpectations(ApiClient client, Informer<V1Pod> pods)
{
    private readonly ResourceClient<PartialObjectMetadata> _server = client.MetadataOf(client.Resources<V1Pod>().Resource);
    private readonly ConcurrentDictionary<ObjectKey, long> _newest = []; // by the controller's object
    private readonly ConcurrentDictionary<ObjectKey, bool> _doubted = []; // the controller's objects

    /// <summary>Ask before the pods are read.</summary>
    /// <param name="owner">The controller's object.</param>
    public async ValueTask<bool> AreSatisfiedAsync(IKubernetesObject<V1ObjectMeta> owner, CancellationToken cancel)
    {
        var key = ObjectKey.Of(owner);
        if (_doubted.ContainsKey(key))
        {
            foreach (var pod in (await _server.ListAsync(new ListScope(owner.Metadata.NamespaceProperty), cancel)).Items)
            {
                if (pod.Metadata.IsControlledBy(owner))
                    Expect(key, pod.Metadata);
            }
            _doubted.TryRemove(key, out _);
        }
        return !_newest.TryGetValue(key, out var version) || pods.HasReached(version);
    }

    /// <param name="key">The controller's object.</param>
    /// <param name="written">One of its pods, as returned by the server.</param>
    public void Expect(ObjectKey key, V1ObjectMeta written)
    {
        var version = ResourceVersions.Parse(written.ResourceVersion);
        _newest.AddOrUpdate(key, version, (_, known) => Math.Max(known, version));
    }

    /// <summary>A create response was lost, so the next check asks the server whether the pod exists.</summary>
    public void Doubt(ObjectKey key) => _doubted[key] = true;

    /// <summary>The controller's object is gone.</summary>
    public void Forget(ObjectKey key)
    {
        _newest.TryRemove(key, out _);
        _doubted.TryRemove(key, out _);
    }
}
