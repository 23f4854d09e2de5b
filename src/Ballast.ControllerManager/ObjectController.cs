using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Informers;
using Ballast.Client.Queues;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager;

/// <summary>
/// A controller of one kind of object. A change of an object triggers a sync; a subclass says what a sync decides, and which other
/// changes wake which objects.
/// </summary>
public abstract class ObjectController<T> : IController
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private readonly int _workers;
    private readonly ControllerLoop<ObjectKey> _loop;

    /// <param name="name">As upstream names its queue in metrics.</param>
    /// <param name="workers">How many objects it syncs at once.</param>
    /// <param name="isOptional">The API may not serve the kind: the other controllers start without it.</param>
    private protected ObjectController(ControllerContext context, string name, int workers, bool isOptional = false)
    {
        Context = context;
        _workers = workers;
        Client = context.Client.Resources<T>(context.Informers.Version);
        _loop = context.Loop<ObjectKey>(name, SyncAsync);
        var informer = isOptional ? context.Informers.ForOptional<T>() : context.Informers.For<T>();
        Items = informer.Store;
        informer.AddHandler(added => Changed(null, added), Changed, Deleted);
    }

    private protected ControllerContext Context { get; }

    /// <summary>Writes the objects.</summary>
    private protected ResourceClient<T> Client { get; }

    /// <summary>The objects as last seen.</summary>
    private protected Store<T> Items { get; }

    private protected RateLimitingQueue<ObjectKey> Queue => _loop.Queue;

    /// <inheritdoc/>
    public virtual Task RunAsync(CancellationToken cancel) => _loop.RunAsync(_workers, cancel);

    /// <summary>Reconciles the object. Must be idempotent and safe to run at any time.</summary>
    private protected abstract Task SyncAsync(T item, CancellationToken cancel);

    /// <summary>False for a change that leaves nothing to do: it triggers no sync.</summary>
    /// <param name="old">Null for a new object.</param>
    private protected virtual bool Concerns(T? old, T now) => true;

    /// <summary>The object is gone, and with it whatever was remembered of it.</summary>
    private protected virtual void Forget(ObjectKey key) { }

    /// <summary>Watches another kind and enqueues the objects that its changes affect.</summary>
    /// <param name="concerned">Maps an object to those it affects. On an update it is called for both the old and the new state.</param>
    /// <param name="matters">Which changes matter at all; null for every one.</param>
    /// <param name="batch">How long a change may wait for others, so that one sync handles them all.</param>
    /// <returns>The other kind's objects.</returns>
    private protected Informer<TOther> WakeOn<TOther>(
        Func<TOther, IEnumerable<ObjectKey>> concerned,
        Func<TOther, TOther, bool>? matters = null,
        TimeSpan batch = default
    )
        where TOther : class, IKubernetesObject<V1ObjectMeta>
    {
        var informer = Context.Informers.For<TOther>();
        informer.AddHandler(
            Wake,
            (old, now) =>
            {
                if (matters?.Invoke(old, now) == false)
                    return;
                Wake(old);
                Wake(now);
            },
            Wake
        );
        return informer;

        void Wake(TOther item)
        {
            foreach (var key in concerned(item))
                Queue.AddAfter(key, batch);
        }
    }

    private void Changed(T? old, T now)
    {
        if (Concerns(old, now))
            Queue.Add(ObjectKey.Of(now));
    }

    private void Deleted(T gone)
    {
        Queue.CancelDelay(ObjectKey.Of(gone));
        Queue.Add(ObjectKey.Of(gone));
    }

    private Task SyncAsync(ObjectKey key, CancellationToken cancel)
    {
        if (Items.Get(key) is { } item)
            return SyncAsync(item, cancel);
        Forget(key);
        return Task.CompletedTask;
    }
}
