using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Ownership;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.ResourceClaims;

/// <summary>Creates the ResourceClaims that pods ask for by template, and releases reservations that pods no longer need.</summary>
public sealed class ResourceClaimController : IController
{
    private readonly ControllerContext _context;
    private readonly ResourceClient<V1Pod> _podClient;
    private readonly ResourceClient<Resourcev1ResourceClaim> _claimClient;
    private readonly Store<V1Pod> _pods;
    private readonly Store<Resourcev1ResourceClaim> _claims;
    private readonly IIndex<V1Pod> _podsByClaim;
    private readonly IIndex<V1Pod> _podsByTemplate;
    private readonly GeneratedClaims _generated;
    private readonly Reservations _reservations;
    private readonly ControllerLoop<Work> _loop;

    public ResourceClaimController(ControllerContext context)
    {
        _context = context;
        _podClient = context.Client.Resources<V1Pod>();
        _claimClient = context.Client.Resources<Resourcev1ResourceClaim>();
        var pods = context.Informers.For<V1Pod>();
        var claims = context.Informers.For<Resourcev1ResourceClaim>();
        var templates = context.Informers.For<V1ResourceClaimTemplate>();
        _pods = pods.Store;
        _claims = claims.Store;
        _podsByClaim = _pods.AddIndex("resourceClaims", p => p.DeviceClaims.Select(c => $"{p.Metadata.NamespaceProperty}/{c.Name}"));
        _podsByTemplate = _pods.AddIndex("resourceClaimTemplates", p =>
            (p.Spec?.ResourceClaims ?? [])
                .Where(c => c.ResourceClaimTemplateName is not null)
                .Select(c => $"{p.Metadata.NamespaceProperty}/{c.ResourceClaimTemplateName}")
                .Distinct()
        );
        _generated = new(_claimClient, _claims, templates.Store, _pods, context.Creations);
        _reservations = new(_claimClient, _podClient, _pods);
        _loop = context.Loop<Work>("resource_claim", SyncAsync);
        pods.AddHandler(OnPod, (_, now) => OnPod(now), OnPodGone);
        claims.AddHandler(OnClaim, (_, now) => OnClaim(now), OnClaimGone);
        claims.AddHandler(c => ClaimMetrics.Count(null, c), ClaimMetrics.Count, c => ClaimMetrics.Count(c, null));
        templates.AddHandler(t => Wake(_podsByTemplate[ObjectKey.Of(t).ToString()]));
    }

    /// <inheritdoc/>
    public Task RunAsync(CancellationToken cancel) => _loop.RunAsync(workers: 10, cancel);

    private void OnPod(V1Pod pod)
    {
        if (pod.IsDoneWithDevices)
            WakeClaims(pod);
        else if (pod.Spec.ResourceClaims?.Count > 0)
            _loop.Queue.Add(new(IsClaim: false, ObjectKey.Of(pod)));
    }

    private void OnPodGone(V1Pod pod)
    {
        _generated.Forget(pod);
        WakeClaims(pod);
    }

    private void OnClaim(Resourcev1ResourceClaim claim)
    {
        _generated.Saw(claim);
        _loop.Queue.Add(new(IsClaim: true, ObjectKey.Of(claim)));
        Wake(_podsByClaim[ObjectKey.Of(claim).ToString()]); // it may have been allocated
    }

    /// <summary>Its pods may need a new one.</summary>
    private void OnClaimGone(Resourcev1ResourceClaim claim) => Wake(_podsByClaim[ObjectKey.Of(claim).ToString()]);

    private void Wake(IEnumerable<V1Pod> pods)
    {
        foreach (var pod in pods.Where(p => p.IsActive))
            _loop.Queue.Add(new(IsClaim: false, ObjectKey.Of(pod)));
    }

    private void WakeClaims(V1Pod pod)
    {
        foreach (var claim in pod.DeviceClaims)
            _loop.Queue.Add(new(IsClaim: true, new(pod.Metadata.NamespaceProperty, claim.Name)));
    }

    private async Task SyncAsync(Work work, CancellationToken cancel)
    {
        if (work.IsClaim)
        {
            if (_claims.Get(work.Key) is { } claim)
                await _reservations.CleanAsync(claim, cancel);
        }
        else if (_pods.Get(work.Key) is { IsActive: true } pod)
        {
            await GenerateAsync(pod, cancel);
            if (!string.IsNullOrEmpty(pod.Spec.NodeName))
                await ReserveAsync(pod, cancel);
        }
    }

    /// <summary>Ensures that every claim that the pod asks for by template exists, and that the pod says which they are.</summary>
    private async Task GenerateAsync(V1Pod pod, CancellationToken cancel)
    {
        var made = new List<V1PodResourceClaimStatus>();
        foreach (var entry in pod.Spec.ResourceClaims ?? [])
        {
            try
            {
                if (await _generated.EnsureAsync(pod, entry, cancel) is { } name)
                    made.Add(new() { Name = entry.Name, ResourceClaimName = name });
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                var message = $"PodResourceClaim {entry.Name}: {e.ApiMessage}";
                _context.Events.Event(pod, EventType.Warning, "FailedResourceClaimCreation", message);
                throw;
            }
        }
        if (made.Count > 0)
            await _podClient.StrategicMergePatchAsync(
                pod.Metadata.NamespaceProperty,
                pod.Metadata.Name,
                new V1Pod
                {
                    Metadata = new() { Uid = pod.Metadata.Uid },
                    Status = new() { ResourceClaimStatuses = made },
                },
                cancel,
                "status"
            );
    }

    /// <summary>The scheduler normally reserves a pod's claims. This covers pods bound by someone else.</summary>
    private async Task ReserveAsync(V1Pod pod, CancellationToken cancel)
    {
        foreach (var (name, isGenerated) in pod.DeviceClaims)
        {
            if (
                _claims.Get(pod.Metadata.NamespaceProperty, name) is { Status.Allocation: not null } claim
                && (!isGenerated || claim.Metadata.IsControlledBy(pod))
                && !pod.HasReserved(claim)
            )
                await _reservations.ReserveAsync(claim, pod, cancel);
        }
    }

    private readonly record struct Work(bool IsClaim, ObjectKey Key);
}
