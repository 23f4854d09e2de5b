using Ballast.ComponentBase;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Client.Informers;

/// <summary>
/// One informer per kind and scope for a whole component: ask for what is needed, add handlers and indexes, then run them all.
/// </summary>
public sealed class SharedInformerFactory(ApiClient client, TimeProvider time, ILoggerFactory logs)
{
    private readonly Lock _lock = new(); // guards the collections
    private readonly Dictionary<(Type, ListScope), IInformer> _informers = [];
    private readonly Dictionary<IInformer, Action<SharedInformerFactory>> _copiers = [];
    private readonly List<Task> _running = [];
    private readonly HashSet<IInformer> _started = [];
    private readonly HashSet<IInformer> _optional = [];
    private Dictionary<(Type, ListScope), IInformer> _predecessors = [];

    /// <summary>The component's version, which decides between a kind's <c>v1</c> and its beta.</summary>
    public KubernetesVersion Version { get; init; } = KubernetesVersion.Latest;

    /// <summary>
    /// A factory without handlers or indexes, whose informers begin with what those of this one know. Those must have stopped.
    /// </summary>
    public SharedInformerFactory Successor(ApiClient next)
    {
        lock (_lock)
            return new(next, time, logs) { Version = Version, _predecessors = new(_informers) };
    }

    /// <summary>New informers of the same kinds and scopes, which only keep their stores. Optional ones are left out.</summary>
    public SharedInformerFactory WithoutHandlers(Func<Type, bool> isWanted)
    {
        var copy = new SharedInformerFactory(client, time, logs) { Version = Version };
        lock (_lock)
        {
            foreach (var ((kind, _), informer) in _informers)
            {
                if (isWanted(kind) && !_optional.Contains(informer))
                    _copiers[informer](copy);
            }
        }
        return copy;
    }

    /// <summary>The informer for a kind; created on the first call, started by the next <see cref="Start"/>.</summary>
    public Informer<T> For<T>(ListScope? scope = null)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        scope ??= ListScope.All;
        lock (_lock)
        {
            if (_informers.TryGetValue((typeof(T), scope), out var known))
                return (Informer<T>)known;
            var made = new Informer<T>(client.Resources<T>(Version), scope, time, logs.CreateLogger<Informer<T>>());
            if (_predecessors.Remove((typeof(T), scope), out var predecessor))
                made.Inherit((Informer<T>)predecessor);
            _informers[(typeof(T), scope)] = made;
            _copiers[made] = other => other.For<T>(scope);
            return made;
        }
    }

    /// <summary>As <see cref="For"/>, for a kind that the API may not serve: <see cref="WaitForSyncAsync"/> does not wait for it.</summary>
    public Informer<T> ForOptional<T>(ListScope? scope = null)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var informer = For<T>(scope);
        lock (_lock)
            _optional.Add(informer);
        return informer;
    }

    /// <summary>Starts every informer that was asked for and does not run yet. They end with <paramref name="cancel"/>.</summary>
    public void Start(CancellationToken cancel)
    {
        lock (_lock)
        {
            foreach (var informer in _informers.Values.Where(_started.Add))
                _running.Add(Task.Run(() => informer.RunAsync(cancel), CancellationToken.None));
        }
    }

    /// <summary>Completes when every informer that was started has its first list.</summary>
    public Task WaitForSyncAsync(CancellationToken cancel)
    {
        lock (_lock)
            return Task.WhenAll(_started.Except(_optional).Select(i => i.WaitForSyncAsync(cancel)));
    }

    /// <summary>Completes when the same informers have everything that was written before this call.</summary>
    public Task CatchUpAsync(CancellationToken cancel)
    {
        lock (_lock)
            return Task.WhenAll(_started.Except(_optional).Select(i => i.CatchUpAsync(cancel)));
    }

    /// <summary>Completes when every informer has stopped, after the token given to <see cref="Start"/> was cancelled.</summary>
    public Task Completion
    {
        get
        {
            lock (_lock)
                return Task.WhenAll(_running);
        }
    }
}
