using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.Client.Queues;
using Ballast.ControllerManager.Ownership;
using Ballast.ControllerManager.Pods;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.ControllerManager.ControllerRevisions;

/// <summary>The pod templates that the workloads of one kind have had, as ControllerRevisions that they own.</summary>
internal sealed class RevisionHistory<T>
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private const int LongestPrefix = 223;

    private readonly CreationBackoff _creations;
    private readonly string _hashLabel;
    private readonly ResourceClient<V1ControllerRevision> _client;
    private readonly ResourceClient<T> _ownerClient;
    private readonly Store<V1ControllerRevision> _revisions;

    /// <param name="hashLabel">The label that tells a workload's revisions apart.</param>
    /// <param name="queue">Receives the owner of a revision that someone deleted.</param>
    public RevisionHistory(ControllerContext context, string hashLabel, RateLimitingQueue<ObjectKey> queue)
    {
        _creations = context.Creations;
        _hashLabel = hashLabel;
        _client = context.Client.Resources<V1ControllerRevision>();
        _ownerClient = context.Client.Resources<T>();
        var owners = context.Informers.For<T>();
        var revisions = context.Informers.For<V1ControllerRevision>();
        _revisions = revisions.Store;
        revisions.AddHandler(deleted: r =>
        {
            if (owners.Store.OwnerOf(r) is { } owner)
                queue.Add(ObjectKey.Of(owner));
        });
    }

    /// <summary>The owner's revisions, the oldest first; matching orphans are adopted.</summary>
    public async Task<List<V1ControllerRevision>> ClaimAsync(T owner, LabelSelector selector, CancellationToken cancel)
    {
        var ns = owner.Metadata.NamespaceProperty;
        var claims = new Claims<V1ControllerRevision>(_client, async c => await _ownerClient.FindAsync(ns, owner.Metadata.Name, c));
        var claimed = await claims.ClaimAsync(owner, selector, _revisions.InNamespace(ns), cancel);
        return
        [
            .. claimed
                .OrderBy(r => r.Revision)
                .ThenBy(r => r.Metadata.CreationTimestamp)
                .ThenBy(r => r.Metadata.Name, StringComparer.Ordinal),
        ];
    }

    /// <summary>The revision of the owner's template: the newest, or an older one that becomes the newest again, or a new one.</summary>
    /// <param name="owner">The workload.</param>
    /// <param name="template">Its template.</param>
    /// <param name="revisions">As returned by <see cref="ClaimAsync"/>.</param>
    /// <param name="collisionCount">The owner's collision count, from its status.</param>
    /// <returns>Null on a name collision with another template. The owner must then increment its collision count.</returns>
    public async Task<V1ControllerRevision?> RecordAsync(
        T owner,
        V1PodTemplateSpec template,
        IReadOnlyList<V1ControllerRevision> revisions,
        int? collisionCount,
        CancellationToken cancel
    )
    {
        var text = RevisionData.Text(template);
        var next = (revisions is [.., { Revision: { } newest }] ? newest : 0) + 1;
        if (revisions.LastOrDefault(r => RevisionData.Text(r) == text) is not { } same)
            return await CreateAsync(owner, template, next, collisionCount, cancel);
        return same.Revision == next - 1 ? same : await _client.UpdateAsync(same with { Revision = next }, cancel);
    }

    /// <summary>Deletes the first <paramref name="excess"/> of the revisions.</summary>
    public async Task TruncateAsync(IEnumerable<V1ControllerRevision> oldestFirst, int excess, CancellationToken cancel)
    {
        foreach (var revision in oldestFirst.Take(excess))
            await _client.TryDeleteAsync(revision.Metadata.NamespaceProperty, revision.Metadata.Name, revision.Metadata.Uid, cancel);
    }

    private async Task<V1ControllerRevision?> CreateAsync(
        T owner,
        V1PodTemplateSpec template,
        long number,
        int? collisionCount,
        CancellationToken cancel
    )
    {
        var hash = TemplateText.Hash(RevisionData.Text(template), collisionCount is 0 ? null : collisionCount);
        var ns = owner.Metadata.NamespaceProperty;
        var prefix = owner.Metadata.Name;
        var name = $"{(prefix.Length > LongestPrefix ? prefix[..LongestPrefix] : prefix)}-{hash}";
        var labels = new Dictionary<string, string>(template.Metadata?.Labels ?? new Dictionary<string, string>()) { [_hashLabel] = hash };
        try
        {
            return await _creations.CreateAsync(owner, "revision/newest", () => _client.CreateAsync(
                    new()
                    {
                        Metadata = new()
                        {
                            Name = name,
                            NamespaceProperty = ns,
                            Labels = labels,
                            Annotations = owner.Metadata.Annotations,
                            OwnerReferences = [owner.NewControllerReference()],
                        },
                        Data = RevisionData.Of(template),
                        Revision = number,
                    },
                    cancel
                ));
        }
        catch (HttpOperationException e) when (e.IsAlreadyExists)
        {
            // The cache may not show yet that it is ours, or an orphan. Another name would restart every pod.
            var found = await _client.GetAsync(ns, name, cancel);
            var isFree = found.Metadata.IsControlledBy(owner) || found.Metadata.OwnerReferences?.Any(o => o.Controller == true) != true;
            return isFree && RevisionData.Text(found) == RevisionData.Text(template) ? found : null;
        }
    }
}
