using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Informers;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.ControllerManager.Protection;

/// <summary>Keeps a finalizer on every object of a kind, and takes it off one that is being deleted once nobody uses it.</summary>
/// <remarks>Each namespace is processed as a whole, so one live API check covers all its objects.</remarks>
public abstract class ProtectionController<T> : IController
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private readonly string _finalizer;
    private readonly ResourceClient<T> _client;
    private readonly ControllerLoop<string> _loop;

    private protected ProtectionController(ControllerContext context, string name, string finalizer)
    {
        Context = context;
        _finalizer = finalizer;
        _client = context.Client.Resources<T>();
        _loop = context.Loop<string>(name, SyncAsync);
        var informer = context.Informers.For<T>();
        Items = informer.Store;
        informer.AddHandler(Changed, (_, now) => Changed(now));
    }

    private protected ControllerContext Context { get; }

    private protected Store<T> Items { get; }

    /// <inheritdoc/>
    public Task RunAsync(CancellationToken cancel) => _loop.RunAsync(workers: 4, cancel);

    /// <summary>Reports whether objects in a namespace are in use. It may cache what it learns, since each pass gets a new one.</summary>
    private protected abstract Func<T, Task<bool>> UsageIn(string ns, CancellationToken cancel);

    private protected abstract T With(T item, V1ObjectMeta metadata);

    /// <summary>The object may no longer be in use.</summary>
    private protected void Released(T item) => Changed(item);

    private void Changed(T item)
    {
        if (IsUnfinished(item))
            _loop.Queue.Add(item.Metadata.NamespaceProperty ?? "");
    }

    private async Task SyncAsync(string ns, CancellationToken cancel)
    {
        var isUsed = UsageIn(ns, cancel);
        Exception? failure = null;
        foreach (var item in Items.InNamespace(ns).Where(IsUnfinished))
        {
            try
            {
                if (item.Metadata.DeletionTimestamp is null)
                    await WriteAsync(item, [.. Finalizers(item), _finalizer], cancel);
                else if (!await isUsed(item))
                    await WriteAsync(item, [.. Finalizers(item).Where(f => f != _finalizer)], cancel);
            }
            catch (HttpOperationException e) when (e.IsNotFound || e.IsConflict)
            {
                // It changed meanwhile: that triggers the next sync.
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                failure ??= e; // one must not hold up the others
            }
        }
        if (failure is not null)
            throw failure;
    }

    /// <summary>The finalizer still has to be added or removed.</summary>
    private bool IsUnfinished(T item) => Finalizers(item).Contains(_finalizer) == item.Metadata.DeletionTimestamp is not null;

    private static IEnumerable<string> Finalizers(T item) => item.Metadata.Finalizers ?? [];

    private Task WriteAsync(T item, string[] finalizers, CancellationToken cancel) =>
        _client.UpdateAsync(With(item, item.Metadata with { Finalizers = finalizers }), cancel);
}
