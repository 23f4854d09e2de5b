using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Ownership;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.ResourceClaims;

/// <summary>The claims that are made from templates: one for each entry of a pod that names a template. Thread-safe.</summary>
internal sealed class GeneratedClaims(
    ResourceClient<Resourcev1ResourceClaim> client,
    Store<Resourcev1ResourceClaim> claims,
    Store<V1ResourceClaimTemplate> templates,
    Store<V1Pod> pods,
    CreationBackoff creations
)
{
    private const string EntryAnnotation = "resource.kubernetes.io/pod-claim-name";

    /// <summary>What leaves room for a hyphen and for the five characters that the server adds.</summary>
    private const int MaxPrefix = 57;

    /// <summary>Claims created but not yet seen by the watch, keyed by pod uid and entry.</summary>
    private readonly ConcurrentDictionary<(string Pod, string Entry), string> _unseen = [];
    private readonly ControllerIndex<Resourcev1ResourceClaim> _byPod = new(claims);

    /// <returns>The name of the claim if the pod's status does not have it yet; null if nothing is left to do.</returns>
    /// <exception cref="InvalidOperationException">There is no such template.</exception>
    public async Task<string?> EnsureAsync(V1Pod pod, V1PodResourceClaim entry, CancellationToken cancel)
    {
        if (entry.ResourceClaimTemplateName is not { } templateName)
            return null; // its user makes it
        if (pod.GeneratedClaim(entry) is { } known && (known.ResourceClaimName is null || await ExistsAsync(pod, known, cancel)))
            return null;
        if (Find(pod, entry) is { } found)
            return found; // the pod's status could not be written
        if (pods.Get(ObjectKey.Of(pod)) is not { IsActive: true })
            return null; // it has finished meanwhile, which may be why its claim is gone
        var template = templates.Get(pod.Metadata.NamespaceProperty, templateName)
            ?? throw new InvalidOperationException(
                $"resource claim template \"{templateName}\": resourceclaimtemplate.resource.k8s.io \"{templateName}\" not found"
            );
        var created = await CreateAsync(pod, entry, template.Spec, cancel);
        _unseen[KeyOf(pod, entry.Name)] = created.Metadata.Name;
        if (claims.Get(ObjectKey.Of(created)) is { } seen)
            Saw(seen); // the watch event arrived before the response
        return created.Metadata.Name;
    }

    public void Saw(Resourcev1ResourceClaim claim)
    {
        if (claim.Metadata.ControllerReference is { } owner && EntryOf(claim) is { } entry)
            _unseen.TryRemove((owner.Uid, entry), out _);
    }

    public void Forget(V1Pod pod)
    {
        foreach (var entry in pod.Spec?.ResourceClaims ?? [])
            _unseen.TryRemove(KeyOf(pod, entry.Name), out _);
    }

    private async Task<bool> ExistsAsync(V1Pod pod, V1PodResourceClaimStatus known, CancellationToken cancel)
    {
        var ns = pod.Metadata.NamespaceProperty;
        var name = known.ResourceClaimName;
        var claim = claims.Get(ns, name) ?? await client.FindAsync(ns, name, cancel); // the cache may be behind
        if (claim is null)
            _unseen.TryRemove(KeyValuePair.Create(KeyOf(pod, known.Name), name));
        return claim?.Metadata.IsControlledBy(pod) == true;
    }

    /// <remarks>In this order: a claim is in the cache before it stops being unseen.</remarks>
    private string? Find(V1Pod pod, V1PodResourceClaim entry) =>
        _unseen.GetValueOrDefault(KeyOf(pod, entry.Name)) ?? _byPod[pod].FirstOrDefault(c => EntryOf(c) == entry.Name)?.Metadata.Name;

    private async Task<Resourcev1ResourceClaim> CreateAsync(
        V1Pod pod,
        V1PodResourceClaim entry,
        V1ResourceClaimTemplateSpec template,
        CancellationToken cancel
    )
    {
        var claim = new Resourcev1ResourceClaim
        {
            Metadata = new()
            {
                GenerateName = PrefixOf(pod.Metadata.Name, entry.Name),
                NamespaceProperty = pod.Metadata.NamespaceProperty,
                Labels = template.Metadata?.Labels,
                Annotations = new Dictionary<string, string>(template.Metadata?.Annotations ?? new Dictionary<string, string>())
                {
                    [EntryAnnotation] = entry.Name,
                },
                OwnerReferences = [pod.NewControllerReference() with { BlockOwnerDeletion = null }],
            },
            Spec = template.Spec,
        };
        try
        {
            var created = await creations.CreateAsync(pod, entry.Name, () => client.CreateAsync(claim, cancel));
            ClaimMetrics.Created(claim, succeeded: true);
            return created;
        }
        catch (Exception e) when (e is not RetryAfterException && !cancel.IsCancellationRequested)
        {
            ClaimMetrics.Created(claim, succeeded: false);
            throw new InvalidOperationException($"create ResourceClaim : {e.ApiMessage}", e);
        }
    }

    /// <summary>Both names, each shortened in proportion if they are too long together: the server would cut the second off.</summary>
    internal static string PrefixOf(string pod, string entry)
    {
        var whole = $"{pod}-{entry}-";
        return whole.Length <= MaxPrefix ? whole : $"{Shortened(pod)}-{Shortened(entry)}";

        string Shortened(string part) => part[..(part.Length * MaxPrefix / whole.Length)];
    }

    private static (string, string) KeyOf(V1Pod pod, string entry) => (pod.Metadata.Uid, entry);

    private static string? EntryOf(Resourcev1ResourceClaim claim) =>
        claim.Metadata.Annotations?.TryGetValue(EntryAnnotation, out var entry) == true ? entry : null;
}
