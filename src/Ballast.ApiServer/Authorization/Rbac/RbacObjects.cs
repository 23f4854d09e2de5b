using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Supervision;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Authorization.Rbac;

/// <summary>The RBAC objects as this server last saw them.</summary>
internal sealed class RbacObjects : IRuleResolver
{
    public const string Group = "rbac.authorization.k8s.io";

    private readonly ObjectFeed[] _feeds;
    private readonly Task _synced;

    private readonly Lock _lock = new(); // lets one feed at a time replace the snapshot
    private volatile RbacSnapshot _snapshot = RbacSnapshot.Empty;

    public RbacObjects(IResourceCatalog catalog, TimeProvider time, ILogger log)
    {
        _feeds = [Feed("clusterroles", Role), Feed("roles", Role), Feed("clusterrolebindings", Binding), Feed("rolebindings", Binding)];
        _synced = Task.WhenAll(_feeds.Select(f => f.Synced));

        ObjectFeed Feed(string resource, Change change) =>
            new(catalog, new GroupResource(Group, resource), new Consumer(this, change), time, log);

        static RbacSnapshot Role(RbacSnapshot snapshot, string key, StoredObject? role) =>
            snapshot.WithRole(key, role is null ? null : PolicyRule.AllOf(role.ToDocument()));

        static RbacSnapshot Binding(RbacSnapshot snapshot, string key, StoredObject? binding) =>
            snapshot.WithBinding(key, binding is null ? null : RoleBinding.From(binding.ToDocument()));
    }

    /// <param name="stored">Null if it is gone.</param>
    private delegate RbacSnapshot Change(RbacSnapshot snapshot, string key, StoredObject? stored);

    /// <summary>Done once all four resources were read for the first time.</summary>
    public Task Synced => _synced;

    public Task RunAsync(CancellationToken cancel) =>
        Supervisor.RunAsync(_feeds.Select(f => (Func<CancellationToken, Task>)f.RunAsync), cancel);

    /// <summary>Waits for the first complete read: an answer before that would refuse what a role allows.</summary>
    public ValueTask<RbacSnapshot> CurrentAsync(CancellationToken cancel) =>
        _synced.IsCompletedSuccessfully ? new(_snapshot) : new(FirstAsync(cancel));

    public async ValueTask<UserRules> RulesForAsync(UserInfo user, string ns, CancellationToken cancel)
    {
        var (rules, errors) = (await CurrentAsync(cancel)).RulesFor(user, ns);
        return new UserRules(rules, errors, Incomplete: errors.Count > 0);
    }

    private async Task<RbacSnapshot> FirstAsync(CancellationToken cancel)
    {
        await _synced.WaitAsync(cancel);
        return _snapshot;
    }

    private void Update(Func<RbacSnapshot, RbacSnapshot> update)
    {
        lock (_lock)
            _snapshot = update(_snapshot);
    }

    private sealed class Consumer(RbacObjects owner, Change change) : IFeedConsumer
    {
        private HashSet<string> _keys = [];

        /// <summary>In one update, so that no decision sees half of the list.</summary>
        public void Replace(IReadOnlyList<StoredObject> objects)
        {
            HashSet<string> listed = [.. objects.Select(o => o.Key)];
            owner.Update(snapshot =>
            {
                foreach (var gone in _keys.Except(listed))
                    snapshot = change(snapshot, gone, null);
                foreach (var stored in objects)
                    snapshot = change(snapshot, stored.Key, stored);
                return snapshot;
            });
            _keys = listed;
        }

        public void Set(StoredObject changed)
        {
            _keys.Add(changed.Key);
            owner.Update(snapshot => change(snapshot, changed.Key, changed));
        }

        public void Remove(StoredObject gone)
        {
            _keys.Remove(gone.Key);
            owner.Update(snapshot => change(snapshot, gone.Key, null));
        }
    }
}
